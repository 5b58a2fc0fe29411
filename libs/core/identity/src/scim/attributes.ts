/** Names of schemas and attributes (RFC 7643). */
import { field } from '@coffer/sdk';
import type { FieldValues } from '@coffer/sdk';

export const USER = 'urn:ietf:params:scim:schemas:core:2.0:User';
export const GROUP = 'urn:ietf:params:scim:schemas:core:2.0:Group';
/** Vault's own: metadata of the entity. */
export const METADATA = 'urn:ietf:params:scim:schemas:extension:vault:2.0:Metadata';

export type Resource = Readonly<Record<string, unknown>>;

/** What clients say of the attributes that they want. */
export const selectionFields = {
  attributes: field.commaStrings('Return only these attributes.', { inQuery: true }),
  excludedAttributes: field.commaStrings('Attributes to omit from the response.', { inQuery: true }),
};
export type Selection = FieldValues<typeof selectionFields>;

/** A path without the name of its schema, in lower case: `userName` and `urn:…:User:username` are one. */
export function pathIn(schema: string, path: string): string {
  const lower = path.toLowerCase();
  const prefix = `${schema.toLowerCase()}:`;
  return lower.startsWith(prefix) ? lower.slice(prefix.length) : lower;
}

/** The attribute that a path leads to, or into. */
export function attributeIn(schema: string, path: string): string {
  const own = pathIn(schema, path);
  const extension = METADATA.toLowerCase();
  return own.startsWith(extension) ? extension : (/^[^.[]*/.exec(own)?.[0] ?? '');
}

/** Sent whatever is asked for. */
const ALWAYS = new Set(['schemas', 'id']);

/** Whether an attribute is to be sent. */
export type Wanted = (name: string) => boolean;

/** Read once for all resources of an answer: clients may name thousands. */
export function wantedBy(schema: string, { attributes = [], excludedAttributes = [] }: Selection): Wanted {
  const isChoice = attributes.length > 0;
  const named = new Set((isChoice ? attributes : excludedAttributes).map((path) => attributeIn(schema, path)));
  return (name) => ALWAYS.has(name) || named.has(name.toLowerCase()) === isChoice;
}

export const selected = (isWanted: Wanted, resource: Resource): Resource =>
  Object.fromEntries(Object.entries(resource).filter(([name]) => isWanted(name)));
