import type { Fields, JsonObject } from '@coffer/sdk';

/** The requests that are sent as one. See `Field.batchOf`. */
export interface Batch {
  /** The parameter that holds it. */
  readonly name: string;
  /** The fields that its items can have. */
  readonly fields: readonly string[];
  /** Each has only those fields, and none that is null: the handler ignores the rest. */
  readonly items: readonly JsonObject[];
}

/** Returns the batch of a request. The handler rejects one that is not a list of objects, or is empty. */
export function batchIn(data: JsonObject, fields: Fields): Batch | undefined {
  for (const [name, { batchOf }] of Object.entries(fields)) {
    const sent = data[name];
    if (!batchOf || !Array.isArray(sent) || sent.length === 0) continue;
    const itemFields = batchOf.filter((one) => Object.hasOwn(fields, one));
    return { name, fields: itemFields, items: sent.map((item: unknown) => parametersOf(item, itemFields)) };
  }
  return undefined;
}

function parametersOf(item: unknown, fields: readonly string[]): JsonObject {
  if (typeof item !== 'object' || item === null) return {};
  return Object.fromEntries(Object.entries(item).filter(([name, value]) => value !== null && fields.includes(name)));
}
