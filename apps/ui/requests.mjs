#!/usr/bin/env node
/**
 * Generates the UI's request types, and the response types that it shares with the CLI, from the OpenAPI document of the
 * server that is built here: `npm run requests -w @coffer/ui`. `e2e/interface/api.test.mjs` fails if they are out of date.
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { format, resolveConfig } from 'prettier';
import { operationsOf } from '../../e2e/openapi/document.mjs';
import { responseTypes } from './response-types.mjs';

const UI = join(import.meta.dirname, 'src');
const CLI = join(import.meta.dirname, '../cli/src');
const RESPONSES = join(import.meta.dirname, '../../libs/clients/api-types/src/responses.ts');

/** Mounts whose paths depend on how people name them. In a question their place is the name here: `{kv}/data/{path}`. */
const MOUNTS = {
  kv: ['sys/mounts', { type: 'kv', options: { version: '2' } }],
  kv1: ['sys/mounts', { type: 'kv', options: { version: '1' } }],
  pki: ['sys/mounts', { type: 'pki' }],
  ssh: ['sys/mounts', { type: 'ssh' }],
  totp: ['sys/mounts', { type: 'totp' }],
  transit: ['sys/mounts', { type: 'transit' }],
  database: ['sys/mounts', { type: 'database' }],
  approle: ['sys/auth', { type: 'approle' }],
  userpass: ['sys/auth', { type: 'userpass' }],
  github: ['sys/auth', { type: 'github' }],
  okta: ['sys/auth', { type: 'okta' }],
  oidc: ['sys/auth', { type: 'oidc' }],
  passkey: ['sys/auth', { type: 'passkey' }],
  cert: ['sys/auth', { type: 'cert' }],
};

/** A server that has all that the interface asks. @returns {Promise<import('../../e2e/harness/cluster.mjs').Cluster>} */
export async function startServer() {
  const { Cluster } = await import('../../e2e/harness/cluster.mjs');
  const cluster = await Cluster.start({ nodes: 1 });
  for (const [name, [folder, body]] of Object.entries(MOUNTS))
    await cluster.request(cluster.nodes[0], 'POST', `${folder}/${name}`, { body });
  return cluster;
}

/** The requests that the sources name, as in `ask('GET sys/auth')`. A template literal names all that match it. */
function questionsIn(folder, { paths }) {
  const known = Object.entries(paths).flatMap(([path, item]) =>
    [...operationsOf(item).keys()].map((method) => `${method} ${path.slice(1)}`),
  );
  const found = globSync('**/*.{ts,tsx}', { cwd: folder })
    .filter((name) => !/\.(spec|fixture)\.|^api\/requests\.ts$/.test(name))
    .map((name) => readFileSync(join(folder, name), 'utf8').replace(/^\s*(\/?\*|\/\/).*/gm, ''))
    .flatMap((text) => [...text.matchAll(/['`]((?:GET|LIST|SCAN|POST|PATCH|DELETE) [a-z{][^\s'`]*)['`]/g)])
    .flatMap(([, question]) => {
      if (!question.includes('${')) return question;
      const pattern = new RegExp(
        `^${question
          .split(/\$\{.*?\}/)
          .map(RegExp.escape)
          .join('[\\w-]+')}$`,
      );
      return known.filter((each) => pattern.test(each));
    });
  return [...new Set(found)].sort();
}

const unnamed = (path) =>
  path.replace(/^(auth\/)?\{(\w+)\}\//, (place, auth = '', name) => (name in MOUNTS ? `${auth}${name}/` : place));

/** @returns {string[]} sorted */
export const requestsOfUi = (document) => questionsIn(UI, document);

/** The type of a field, as its schema says. */
function typeOf({ type, format: form, enum: values, items, additionalProperties }) {
  if (values) return values.map((value) => JSON.stringify(value)).join(' | ');
  if (form === 'duration') return 'string | number';
  if (type === 'array') return `readonly ${typeOf(items)}[]`;
  if (type === 'object') return additionalProperties ? 'Readonly<Record<string, string>>' : 'object';
  return { string: 'string', integer: 'number', number: 'number', boolean: 'boolean' }[type] ?? 'unknown';
}

/** The operation of the document that a request calls. */
export function operationOf({ paths }, question) {
  const [method, path] = question.split(' ');
  const operation = operationsOf(paths[`/${unnamed(path)}`] ?? {}).get(method);
  if (!operation) throw new Error(`the server does not know ${question}`);
  return operation;
}

/** What a question takes: the parts of its path, and its fields. */
function fieldsOf(document, question) {
  const operation = operationOf(document, question);
  const query = operation.parameters ?? [];
  const reference = operation.requestBody?.content['application/json'].schema.$ref.split('/').at(-1);
  const { properties = {}, required = [] } = document.components.schemas[reference] ?? {};
  return [
    ...[...question.matchAll(/\{(\w+)\}/g)].map(([, name]) => `${name}: string`),
    ...query
      .filter(({ name }) => name !== 'list' && name !== 'scan')
      .map(({ name, schema }) => `${name}?: ${typeOf(schema)}`),
    ...Object.entries(properties).map(
      ([name, schema]) => `${name}${required.includes(name) ? '' : '?'}: ${typeOf(schema)}`,
    ),
  ];
}

function requestTypes(document) {
  const lines = requestsOfUi(document).map((question) => {
    const fields = fieldsOf(document, question);
    return `'${question}': ${fields.length === 0 ? 'Record<string, never>' : `{ ${fields.join('; ')} }`};`;
  });
  return `/** What the server takes for each question: parts of the path, and fields. Made by \`requests.mjs\`. */
export interface Requests {
  ${lines.join('\n')}
}
`;
}

/** @returns {Promise<[file: string, text: string][]>} */
export async function generatedFiles(document) {
  const requests = [...new Set([UI, CLI].flatMap((folder) => questionsIn(folder, document)))].sort();
  const operations = requests.map((request) => [request, operationOf(document, request)]);
  const options = { ...(await resolveConfig(import.meta.filename)), parser: 'typescript' };
  return [
    [join(UI, 'api/requests.ts'), await format(requestTypes(document), options)],
    [RESPONSES, await format(responseTypes(document, operations), options)],
  ];
}

if (import.meta.main) {
  const cluster = await startServer();
  try {
    const document = await cluster.must('GET', 'sys/internal/specs/openapi');
    for (const [file, text] of await generatedFiles(document)) writeFileSync(file, text);
  } finally {
    await cluster.stop();
  }
}
