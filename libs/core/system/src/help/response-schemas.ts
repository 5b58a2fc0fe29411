import { returns } from '@coffer/sdk';
import type { JsonSchema, ResponseDeclaration } from '@coffer/sdk';
import { AUTH, ENVELOPE } from './envelope-schema.ts';

/** Adds a schema to the document, named by the words. @returns a reference to it */
type AddSchema = (words: readonly string[], schema: JsonSchema) => JsonSchema;

const NO_VALUE: JsonSchema = { type: 'object', nullable: true };

/** Turns declared responses into OpenAPI. A declaration has one schema, however many paths and mounts share it. */
export class ResponseSchemas {
  readonly #add: AddSchema;
  readonly #references = new Map<unknown, JsonSchema>();

  constructor(add: AddSchema) {
    this.#add = add;
  }

  /**
   * The successful responses, by status, of an HTTP method that serves these operations.
   *
   * @param words name the schema of a declaration that has none yet
   */
  responses(declarations: readonly ResponseDeclaration[], words: readonly string[]): Record<number, object> {
    const json = declarations.filter(({ kind }) => kind !== 'raw');
    const schemas = [...new Set(json.map((declaration) => this.#reference(declaration, words)))];
    const content = {
      ...(json.length > 0 && { 'application/json': { schema: schemas.length > 1 ? { anyOf: schemas } : schemas[0] } }),
      ...Object.fromEntries(declarations.flatMap(({ contentTypes = [] }) => contentTypes.map((type) => [type, {}]))),
    };
    const statuses = [200, ...declarations.flatMap(({ status }) => status ?? [])];
    return Object.fromEntries(statuses.map((status) => [status, { description: 'OK', content }]));
  }

  #reference(declaration: ResponseDeclaration, words: readonly string[]): JsonSchema {
    const { kind, data, optional } = declaration;
    const common = data ? (declaration === returns.keys ? 'list' : undefined) : kind;
    // Not "Response": generators use the operation's name with that suffix for types of their own.
    return this.#once(common ?? declaration, [...(common ? [common] : words), 'result'], () => {
      if (data && kind === 'bare') return data;
      const properties = {
        data: data ? { ...data, ...(optional && { nullable: true }) } : NO_VALUE,
        auth: kind === 'auth' ? AUTH : NO_VALUE,
      };
      const envelope = this.#once(ENVELOPE, ['envelope'], () => ENVELOPE);
      return { allOf: [envelope, { type: 'object', properties, required: ['data', 'auth'] }] };
    });
  }

  #once(key: unknown, words: readonly string[], build: () => JsonSchema): JsonSchema {
    const reference = this.#references.get(key) ?? this.#add(words, build());
    this.#references.set(key, reference);
    return reference;
  }
}
