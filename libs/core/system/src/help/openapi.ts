import type { CorePath, PluginApi } from '@coffer/core-api';
import type { Field, Fields, JsonObject, OperationDeclaration } from '@coffer/sdk';
import { pathTemplates } from './path-text.ts';
import type { PathTemplate } from './path-text.ts';
import { ResponseSchemas } from './response-schemas.ts';

/** An OpenAPI 3.0 document (spec.openapis.org/oas/v3.0.2), as far as it is made here. */
export interface OpenApiDocument {
  readonly openapi: '3.0.2';
  readonly info: Readonly<Record<string, unknown>>;
  readonly security: readonly Security[];
  readonly paths: Readonly<Record<string, unknown>>;
  readonly components: {
    readonly schemas: Readonly<Record<string, unknown>>;
    readonly responses: typeof RESPONSES;
    readonly securitySchemes: typeof SECURITY_SCHEMES;
  };
}

/** The paths of one mount. */
export interface OpenApiSource {
  /** `secret/`, or '' for paths relative to the mount. */
  readonly prefix: string;
  readonly tag: 'secrets' | 'auth' | 'system' | 'identity';
  readonly paths: readonly CorePath<unknown>[];
  /** Of an external plugin. Only the schemas that its paths refer to are taken. */
  readonly plugin?: PluginApi | undefined;
}

type Schema = Readonly<Record<string, unknown>>;
type Declared = OperationDeclaration<unknown, Fields>;

const STRING: Schema = { type: 'string' };
const SCHEMA_REFERENCE = '#/components/schemas/';
const METHODS = ['get', 'head', 'post', 'patch', 'delete'];

const SECURITY_SCHEMES = { token: { type: 'apiKey', in: 'header', name: 'X-Vault-Token' } };
type Security = { readonly [name in keyof typeof SECURITY_SCHEMES]?: readonly string[] };
const NEEDS_TOKEN: readonly Security[] = [{ token: [] }];

const RESPONSES = {
  Refusal: {
    description: 'Error response',
    content: {
      'application/json': { schema: { type: 'object', properties: { errors: { type: 'array', items: STRING } } } },
      // SCIM, ACME, OCSP and pages for browsers have forms of their own.
      '*/*': {},
    },
  },
};
/** Of every status that is not named. */
const REFUSAL = { default: { $ref: '#/components/responses/Refusal' } };
const SCHEMAS: Readonly<Record<Field<unknown>['kind'], Schema>> = {
  string: STRING,
  'lower-case-string': STRING,
  name: STRING,
  int: { type: 'integer' },
  float: { type: 'number' },
  bool: { type: 'boolean' },
  duration: { type: 'string', format: 'duration' },
  'signed-duration': { type: 'string', format: 'duration' },
  'comma-strings': { type: 'array', items: STRING },
  'comma-ints': { type: 'array', items: { type: 'integer' } },
  strings: { type: 'array', items: STRING },
  slice: { type: 'array', items: {} },
  map: { type: 'object' },
  'key-values': { type: 'object', additionalProperties: STRING },
  time: { type: 'string', format: 'date-time' },
  any: {},
};

/** One field as a schema. */
export function schemaOf(field: Field<unknown>): Schema {
  return {
    ...SCHEMAS[field.kind],
    description: field.description,
    ...(field.default === undefined ? {} : { default: field.default }),
    ...(field.allowedValues ? { enum: field.allowedValues } : {}),
    ...(field.deprecated ? { deprecated: true } : {}),
    ...displayOf(field),
  };
}

/** What forms make of a field, by the names that Vault has for it. */
function displayOf({ display, secret }: Field<unknown>): Schema {
  if (!display && !secret) return {};
  return { 'x-vault-displayAttrs': { ...display, ...(secret ? { sensitive: true } : {}) } };
}

/** The paths and schemas of one mount. */
export interface MountDescription {
  readonly paths: Readonly<Record<string, unknown>>;
  readonly schemas: Readonly<Record<string, unknown>>;
}

/** The document of one mount; without one, the frame that all documents share. */
export function openApiDocument(version: string, source?: OpenApiSource): OpenApiDocument {
  const { paths, schemas } = source ? new DocumentMaker().describe(source) : { paths: {}, schemas: {} };
  return {
    openapi: '3.0.2',
    info: {
      title: 'Coffer API',
      description: 'The HTTP API. All paths are prefixed with /v1/.',
      version,
    },
    security: NEEDS_TOKEN,
    paths,
    components: { schemas, responses: RESPONSES, securitySchemes: SECURITY_SCHEMES },
  };
}

/** Describes mount after mount. Names of operations and schemas are unique among all of them. */
export class DocumentMaker {
  readonly #paths = new Map<string, Record<string, unknown>>();
  readonly #schemas = new Map<string, Schema>();
  readonly #ids = new Set<string>();
  readonly #schemaNames = new Set<string>();
  readonly #responses = new ResponseSchemas((words, schema) => this.#addSchema(words, schema));

  describe(source: OpenApiSource): MountDescription {
    this.#paths.clear();
    this.#schemas.clear();
    for (const path of source.paths) this.#add(source, path);
    if (source.plugin) this.#addPlugin(source.prefix, source.plugin);
    return { paths: sorted(this.#paths), schemas: sorted(this.#schemas) };
  }

  #add(source: OpenApiSource, path: CorePath<unknown>): void {
    if (path.hidden) return;
    for (const template of pathTemplates(path.pattern)) {
      const key = `/${source.prefix}${template.template}`;
      // `config/:name` and `config/:path+` are one template: what is there already stays.
      const item = this.#paths.get(key) ?? pathItem(path, template);
      this.#paths.set(key, item);
      this.#addOperations(item, source, path, template);
    }
  }

  /** Operations and schemas get the mount's name before their own, as those of other mounts have. */
  #addPlugin(prefix: string, { paths, schemas }: PluginApi): void {
    const names = new Map<string, string>();
    const refer = (own: string): string => {
      let name = names.get(own);
      if (name === undefined) {
        names.set(own, (name = this.#schemaNameFor([prefix, own])));
        this.#schemas.set(name, renamed(schemas[own] ?? {}));
      }
      return SCHEMA_REFERENCE + name;
    };
    const renamed = (part: JsonObject): Record<string, unknown> =>
      JSON.parse(JSON.stringify(part), (member, value: unknown) => {
        if (typeof value !== 'string') return value;
        if (member === 'operationId') return this.#nameFor([prefix, value]);
        return member === '$ref' ? refer(value.replace(SCHEMA_REFERENCE, '')) : value;
      }) as Record<string, unknown>;
    for (const [path, described] of Object.entries(paths)) {
      const item = renamed(described);
      if (item['x-vault-unauthenticated'] === true)
        for (const method of METHODS) item[method] &&= { ...(item[method] as object), security: [] };
      this.#paths.set(`/${prefix}${path.replace(/^\//, '')}`, item);
    }
  }

  #addOperations(
    item: Record<string, unknown>,
    source: OpenApiSource,
    path: CorePath<unknown>,
    template: PathTemplate,
  ): void {
    const { read, head, update, patch, list, scan } = path.operations;
    const security = path.unauthenticated ? { security: path.optionalToken ? [{}, ...NEEDS_TOKEN] : [] } : {};
    const words = (verb: string): readonly string[] => [...source.prefix.split('/'), verb, ...template.words];
    const add = (method: string, verb: string, declared: Declared | undefined, more?: () => object): void => {
      if (!declared || item[method] !== undefined) return;
      const operationId = this.#nameFor(words(verb));
      item[method] = {
        summary: declared.summary,
        ...described(declared),
        operationId,
        tags: [source.tag],
        ...security,
        responses: this.#responsesOf(declared, words(verb), method === 'get' || method === 'head' ? OK : DONE),
        ...more?.(),
      };
    };
    add('get', read ? 'read' : 'list', read ?? list ?? scan, () => ({
      ...queryOf(path),
      ...this.#sharedGet(path, words),
    }));
    add('head', 'head', head);
    add('post', 'write', update, () => this.#bodyOf(path, template, words('write')));
    add('patch', 'patch', patch, () => this.#bodyOf(path, template, words('patch')));
    add('delete', 'delete', path.operations.delete);
  }

  #responsesOf(declared: Declared, words: readonly string[], usual: object): object {
    const { response } = declared;
    return { ...responsesOf(declared, usual), ...(response && this.#responses.responses([response], words)) };
  }

  /** One GET serves a read, a list and a scan, and returns what any of them does. An extension has each alone. */
  #sharedGet({ operations }: CorePath<unknown>, words: (verb: string) => readonly string[]): object {
    const served = (['read', 'list', 'scan'] as const).flatMap((verb) => {
      const declared = operations[verb];
      return declared ? [{ verb, declared }] : [];
    });
    if (served.length < 2) return {};
    const alone = served.map(({ verb, declared }) => [
      verb,
      { summary: declared.summary, ...described(declared), responses: this.#responsesOf(declared, words(verb), OK) },
    ]);
    // A read or list without data is a 404.
    const results = served.map(({ declared }) => declared.response).filter((response) => response?.kind !== 'empty');
    const union = results.every((result) => result !== undefined) && this.#responses.responses(results, words('read'));
    return {
      responses: { ...responsesOf(served[0]?.declared, OK), ...union },
      'x-coffer-operations': Object.fromEntries(alone),
    };
  }

  #bodyOf(path: CorePath<unknown>, template: PathTemplate, words: readonly string[]): object {
    const fields = Object.entries(path.fields).filter(
      ([name, field]) => !template.parameters.includes(name) && field.inQuery !== true,
    );
    if (fields.length === 0) return {};
    const required = fields.filter(([, field]) => field.required).map(([fieldName]) => fieldName);
    const schema = this.#addSchema([...words, 'request'], {
      type: 'object',
      properties: Object.fromEntries(fields.map(([fieldName, field]) => [fieldName, schemaOf(field)])),
      ...(required.length > 0 ? { required } : {}),
    });
    return { requestBody: { content: { 'application/json': { schema } } } };
  }

  #addSchema(words: readonly string[], schema: Schema): Schema {
    const name = this.#schemaNameFor(words);
    this.#schemas.set(name, schema);
    return { $ref: SCHEMA_REFERENCE + name };
  }

  #schemaNameFor(words: readonly string[]): string {
    const base = pascal(words);
    let name = base;
    for (let count = 2; this.#schemaNames.has(name); count++) name = base + String(count);
    this.#schemaNames.add(name);
    return name;
  }

  #nameFor(words: readonly string[]): string {
    const base = words
      .flatMap((word) => word.split(/[^A-Za-z0-9]+/))
      .filter((word) => word !== '')
      .join('-')
      .toLowerCase();
    let id = base;
    for (let count = 2; this.#ids.has(id); count++) id = `${base}-${String(count)}`;
    this.#ids.add(id);
    return id;
  }
}

function pathItem(path: CorePath<unknown>, template: PathTemplate): Record<string, unknown> {
  const parameters = template.parameters.map((name) => ({
    name,
    in: 'path',
    required: true,
    description: path.fields[name]?.description ?? '',
    schema: STRING,
  }));
  return {
    description: path.help.synopsis,
    ...(parameters.length > 0 ? { parameters } : {}),
    ...(path.sudo === undefined ? {} : { 'x-vault-sudo': true }),
    ...(path.unauthenticated ? { 'x-vault-unauthenticated': true } : {}),
    ...(path.exists ? { 'x-vault-createSupported': true } : {}),
  };
}

function described({ description }: Declared): object {
  return description === undefined ? {} : { description };
}

/**
 * What reads and lists take from the query: their flags, and fields. Where the path has writes, these are the fields
 * that say so.
 */
function queryOf(path: CorePath<unknown>): object {
  const { read, update, patch, list, scan } = path.operations;
  const hasWrites = update !== undefined || patch !== undefined;
  const places = pathTemplates(path.pattern).flatMap(({ parameters: names }) => names);
  const parameters: object[] = Object.entries(path.fields)
    .filter(([name, field]) => !places.includes(name) && (field.inQuery || !hasWrites))
    .map(([name, field]) => ({ name, in: 'query', description: field.description, schema: schemaOf(field) }));
  if (list) parameters.push(read ? flag('list', 'Return a list if `true`') : neededFlag('list'));
  if (scan) {
    const isAlone = !read && !list;
    parameters.push(isAlone ? neededFlag('scan') : flag('scan', 'Return a recursive list if `true`'));
  }
  return parameters.length > 0 ? { parameters } : {};
}

const flag = (name: string, description: string): object => ({ name, in: 'query', description, schema: STRING });

const neededFlag = (name: string): object => ({
  name,
  in: 'query',
  description: 'Must be set to `true`',
  required: true,
  schema: { type: 'string', enum: ['true'] },
});

const OK = { 200: { description: 'OK' } };
/** Of writes, which have something to tell, or not. */
const DONE = { ...OK, 204: { description: 'empty body' } };

function responsesOf(declared: Declared | undefined, usual: object): object {
  if (!declared?.responses) return { ...usual, ...REFUSAL };
  const told = Object.fromEntries(
    Object.entries(declared.responses).map(([status, { description, fields }]) => [
      status,
      {
        description,
        ...(fields
          ? {
              content: {
                'application/json': {
                  schema: {
                    type: 'object',
                    properties: Object.fromEntries(Object.entries(fields).map(([name, f]) => [name, schemaOf(f)])),
                  },
                },
              },
            }
          : {}),
      },
    ]),
  );
  return { ...told, ...REFUSAL };
}

function pascal(words: readonly string[]): string {
  return words
    .flatMap((word) => word.split(/[^A-Za-z0-9]+/))
    .filter((word) => word !== '')
    .map((word) => word.charAt(0).toUpperCase() + word.slice(1))
    .join('');
}

/** Plain object in the order of its names; mounts are named by users, hence no prototype. */
function sorted<T>(map: ReadonlyMap<string, T>): Record<string, T> {
  const result = Object.create(null) as Record<string, T>;
  for (const [key, value] of [...map].sort(([a], [b]) => (a < b ? -1 : 1))) result[key] = value;
  return result;
}
