/* A file of `import` blocks for each object. Terraform reads no folders, so all are in the directory itself. */
import { jsonEscape, jsonObjectIn, visibleLine, visibleText } from '@coffer/kernel';
import { hashedName } from './file-format.ts';
import type { ExportFile, FileFormat, PartialObject } from './file-format.ts';
import type { ExportedObject } from './read-configuration.ts';
import { lostSettings } from './terraform-lost-settings.ts';
import { IMPORTERS } from './terraform-resources.ts';
import type { Resource } from './terraform-resources.ts';

const HEADER = '# Written by "coffer operator export": ';
/** Terraform gives files such as `a_override.tf` another meaning, which this extension rules out. */
const EXTENSION = '.import.tf';
const PLAIN_PATH = /^[a-z][a-z0-9-]*(\/[a-z0-9-]+)*$/;
const LABEL_LENGTH_MAX = 100;

/** An identifier of HCL. Only a hashed one has two underscores in a row. */
function labelOf(path: string): string {
  if (PLAIN_PATH.test(path) && path.length <= LABEL_LENGTH_MAX) return path.replaceAll('/', '_');
  return hashedName(path, '__').replace(/^(?![a-z])/, '_');
}

/** A string of HCL, which has no `\b` and `\f`, and in which `${` and `%{` would begin a template. */
function quoted(text: string): string {
  const escaped = text
    .toWellFormed()
    .replaceAll(/["\\\p{Cc}]/gu, jsonEscape)
    .replaceAll(/([$%])\{/g, '$1$1{');
  return `"${visibleText(escaped)}"`;
}

const fileOf = (path: string, blocks: readonly string[]): ExportFile => ({
  path,
  text: [`${HEADER}${visibleText(JSON.stringify({ path }))}\n`, ...blocks].join('\n'),
});

const aliasOf = (namespace: string): string => labelOf(namespace.slice(0, -1));

/** Aligned as `terraform fmt` does it. */
function block(head: string, expressions: Readonly<Record<string, string>>): string {
  const width = Math.max(...Object.keys(expressions).map((name) => name.length));
  const lines = Object.entries(expressions).map(([name, expression]) => `  ${name.padEnd(width)} = ${expression}\n`);
  return `${head} {\n${lines.join('')}}\n`;
}

/** An import has no namespace of its own, so each namespace gets a provider. */
const providerFile = (namespace: string): ExportFile =>
  fileOf(`${namespace}sys`, [
    block('provider "vault"', { alias: quoted(aliasOf(namespace)), namespace: quoted(namespace.slice(0, -1)) }),
  ]);

function literal(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(literal).join(', ')}]`;
  return typeof value === 'string' ? quoted(value) : JSON.stringify(value ?? null);
}

function blocksOf({ namespace, path }: ExportedObject, { type, id, part, attributes }: Resource): readonly string[] {
  const label = labelOf(part === undefined ? path : `${path}/${part}`.replace(/\/$/, ''));
  const provider = namespace === '' ? {} : { provider: `vault.${aliasOf(namespace)}` };
  const target = { to: `vault_${type}.${label}`, id: quoted(id) };
  if (!attributes) return [block('import', { ...provider, ...target })];
  const values = Object.fromEntries(Object.entries(attributes).map(([name, value]) => [name, literal(value)]));
  return [block('import', target), block(`resource "vault_${type}" "${label}"`, { ...provider, ...values })];
}

const lostComment = (lost: readonly string[]): readonly string[] =>
  lost.length === 0 ? [] : [`# Terraform does not carry these settings: ${visibleLine(lost.join(', '))}\n`];

function pathIn(text: string): string | undefined {
  const [line = ''] = text.split('\n', 1);
  const path = line.startsWith(HEADER) ? jsonObjectIn(line.slice(HEADER.length))?.path : undefined;
  return typeof path === 'string' ? path : undefined;
}

export const TERRAFORM_FILES: FileFormat = {
  extension: EXTENSION,
  hasHashes: false,
  fileNameOf: (path) => labelOf(path) + EXTENSION,
  pathIn,
  filesOf(objects) {
    const files: ExportFile[] = [];
    const unsupported: string[] = [];
    const partial: PartialObject[] = [];
    const namespaces = new Set<string>();
    for (const object of objects) {
      // Terraform would write the hidden values into the resource that it generates.
      const resources = object.hasHiddenValues ? [] : (IMPORTERS[object.kind]?.(object) ?? []);
      const blocks = resources.flatMap((resource) => blocksOf(object, resource));
      const lost = blocks.length === 0 ? [] : lostSettings(object, resources);
      if (lost.length > 0) partial.push({ path: object.path, lost });
      if (blocks.length === 0) unsupported.push(object.path);
      else files.push(fileOf(object.path, [...lostComment(lost), ...blocks]));
      if (object.namespace !== '') namespaces.add(object.namespace);
    }
    return { files: [...[...namespaces].map(providerFile), ...files], unsupported, partial };
  },
};
