import { fieldError } from '../parts/field-error.ts';
import { listItems } from './list-items.ts';
import { typedJson } from './typed-json.ts';

/** The server's own OpenAPI document, as far as forms are made from it. */
export interface ApiDocument {
  readonly paths: Readonly<Record<string, PathItem>>;
  readonly components: { readonly schemas: Readonly<Record<string, BodySchema>> };
}

interface PathItem {
  readonly description?: string;
  readonly parameters?: readonly { readonly name: string; readonly description?: string }[];
  readonly get?: Operation;
  readonly post?: Operation;
  readonly delete?: Operation;
}

interface Operation {
  readonly summary?: string;
  readonly parameters?: readonly { readonly name: string; readonly required?: boolean }[];
  readonly requestBody?: { readonly content: Readonly<Record<string, { readonly schema: { readonly $ref: string } }>> };
}

interface BodySchema {
  readonly properties?: Readonly<Record<string, FieldSchema>>;
  readonly required?: readonly string[];
}

export interface FieldSchema {
  readonly type?: 'string' | 'integer' | 'number' | 'boolean' | 'array' | 'object';
  readonly format?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly (string | number)[];
  readonly deprecated?: boolean;
  readonly items?: { readonly type?: string };
  readonly 'x-vault-displayAttrs'?: {
    readonly sensitive?: boolean;
    readonly name?: string;
    /** The input that fits: `textarea`, also for a list whose texts have lines; `file` for what is a file elsewhere. */
    readonly editType?: string;
    /** Fields that belong together. */
    readonly group?: string;
    /** An example. */
    readonly value?: unknown;
  };
}

/** A field of a form. */
export interface FormField {
  readonly name: string;
  readonly schema: FieldSchema;
  readonly isRequired: boolean;
}

/** One kind of thing in a mount, such as `roles/{name}`. */
export interface Resource {
  /** Within the mount, with its placeholders. */
  readonly template: string;
  readonly description: string;
  readonly parameters: readonly { readonly name: string; readonly description: string }[];
  readonly canRead: boolean;
  readonly canList: boolean;
  readonly canWrite: boolean;
  readonly canDelete: boolean;
  readonly fields: readonly FormField[];
}

const isList = (operation: Operation | undefined): boolean =>
  operation?.parameters?.some(({ name, required }) => name === 'list' && required === true) ?? false;
const mayList = (operation: Operation | undefined): boolean =>
  operation?.parameters?.some(({ name }) => name === 'list') ?? false;

/** A field without a type takes maps, or lists of them: people write those as JSON. */
const withType = (field: FieldSchema): FieldSchema => ({ type: 'object', ...field });

function fieldsOf({ components }: ApiDocument, operation: Operation | undefined): readonly FormField[] {
  const reference = Object.values(operation?.requestBody?.content ?? {})[0]?.schema.$ref;
  const schema = components.schemas[reference?.slice(reference.lastIndexOf('/') + 1) ?? ''];
  return Object.entries(schema?.properties ?? {})
    .filter(([, field]) => field.deprecated !== true)
    .map(([name, field]) => ({ name, schema: withType(field), isRequired: schema?.required?.includes(name) ?? false }))
    .sort((a, b) => Number(b.isRequired) - Number(a.isRequired));
}

/** What there is in a mount. @param mount `database/`, or `auth/userpass/` */
export const resourcesOf = (document: ApiDocument, mount: string): readonly Resource[] =>
  Object.entries(document.paths)
    .filter(([path]) => path.startsWith(`/${mount}`) && path.length > mount.length + 1)
    .map(([path, item]) => ({
      template: path.slice(mount.length + 1),
      description: item.description ?? '',
      parameters: (item.parameters ?? []).map(({ name, description = '' }) => ({ name, description })),
      canRead: item.get !== undefined && !isList(item.get),
      canList: mayList(item.get),
      canWrite: item.post !== undefined,
      canDelete: item.delete !== undefined,
      fields: fieldsOf(document, item.post),
    }));

/** The path with its placeholders filled. Undefined: one is missing. */
export function filledPath(template: string, values: ReadonlyMap<string, string>): string | undefined {
  let isWhole = true;
  const path = template.replaceAll(/\{([^}]+)\}/g, (_, name: string) => {
    const value = values.get(name) ?? '';
    if (value === '') isWhole = false;
    return value;
  });
  return isWhole ? path : undefined;
}

/** Whether a list is typed as a text a line. Statements have lines and commas themselves: one goes as it was typed. */
export const isOnePerLine = ({ type, 'x-vault-displayAttrs': display }: FieldSchema): boolean =>
  type === 'array' && display?.editType !== 'textarea';

/**
 * What a person typed, as the API takes it; what is empty is left out.
 *
 * @throws ApiError 400 for an object that is no JSON, or a number that is none
 */
export function bodyOf(
  fields: readonly FormField[],
  typed: ReadonlyMap<string, string>,
): Readonly<Record<string, unknown>> {
  const given = fields.flatMap(({ name, schema }): [string, unknown][] => {
    const text = typed.get(name);
    if (text === undefined || text === '') return [];
    if (schema.type === 'boolean') return [[name, text === 'true']];
    if (schema.type === 'integer' || schema.type === 'number') return [[name, parseNumber(name, text)]];
    if (isOnePerLine(schema)) return [[name, listItems(name, text)]];
    return [[name, schema.type === 'object' ? typedJson(name, text) : text]];
  });
  return Object.fromEntries(given);
}

/** JSON has no NaN, so the server would get null, and take the field for absent. */
function parseNumber(name: string, text: string): number {
  const number = Number(text);
  if (text.trim() === '' || !Number.isFinite(number)) throw fieldError(name, 'expected a number');
  return number;
}
