import { namespaceIdOf } from '@coffer/core-records';
import { field } from '@coffer/sdk';
import type { FieldValues } from '@coffer/sdk';
import { mapInSlices } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { IndexReader, ParsedReader } from '../reader.ts';
import { pathIn } from './attributes.ts';
import type { Marked, OwnedIndex } from './records.ts';
import { ScimFault } from './scim-answer.ts';

/** Resources of one answer. */
const COUNT = 100;
export const COUNT_MAX = 1000;

export const searchFields = {
  filter: field.string('One comparison, such as `userName eq "ann"`.', { inQuery: true }),
  startIndex: field.int('1-based index of the first result.', { inQuery: true, default: 1 }),
  count: field.int('Maximum number of results.', { inQuery: true, default: COUNT }),
};

export type SearchValues = FieldValues<typeof searchFields>;

/** An entity or a group. */
export interface Searchable extends Marked {
  readonly name: string;
  readonly updatedMs: number;
  readonly disabled?: boolean;
  /** Of a group. */
  readonly memberCount?: number;
}

/** How users, or groups, are found. */
export interface Searched<T extends Searchable> {
  readonly schema: string;
  /** The attribute that holds the name, in lower case. */
  readonly nameAttribute: string;
  readonly index: OwnedIndex;
  readonly byId: (reader: ParsedReader, id: string) => MaybePromise<T | undefined>;
  readonly byName: (reader: ParsedReader, namespaceId: string, name: string) => MaybePromise<T | undefined>;
}

export interface Found<T> {
  readonly total: number;
  readonly startIndex: number;
  readonly resources: readonly T[];
}

/** Members that one answer names: a page of large groups would take gigabytes. */
const MEMBERS_MAX = 100_000;

/** The first of them, at least one, that an answer has room for with their members. Clients ask for the others next. */
export function withRoom<T extends Pick<Searchable, 'memberCount'>>(resources: readonly T[]): readonly T[] {
  let members = 0;
  const end = resources.findIndex(({ memberCount = 0 }, at) => {
    members += memberCount;
    return at > 0 && members > MEMBERS_MAX;
  });
  return end < 0 ? resources : resources.slice(0, end);
}

/** What a directory owns, or some of it. @throws ScimFault `invalidFilter` */
export async function search<T extends Searchable>(
  kind: Searched<T>,
  reader: IndexReader,
  clientId: string,
  sent: SearchValues,
): Promise<Found<T>> {
  const startIndex = Math.max(sent.startIndex, 1);
  const end = startIndex - 1 + Math.min(Math.max(sent.count, 0), COUNT_MAX);
  const load = async (ids: readonly string[]): Promise<readonly T[]> =>
    (await mapInSlices(ids, (id) => kind.byId(reader, id))).filter((one) => one !== undefined);
  if (!sent.filter) {
    const ids = await kind.index.ids(reader, clientId);
    return { total: ids.length, startIndex, resources: await load(ids.slice(startIndex - 1, end)) };
  }
  const { attribute, operator, value } = comparisonOf(kind.schema, sent.filter);
  const direct = operator === 'eq' && typeof value === 'string' && byKey(kind, reader, clientId, attribute, value);
  const matching = direct
    ? [await direct].filter((one) => one !== undefined).filter(({ scim }) => scim?.clientId === clientId)
    : (await load(await kind.index.ids(reader, clientId))).filter(testOf(attribute, operator, value));
  return { total: matching.length, startIndex, resources: matching.slice(startIndex - 1, end) };
}

interface Comparison {
  readonly attribute: string;
  readonly operator: string;
  readonly value: string | boolean;
}

const COMPARISON = /^\s*([\w.:-]+)\s+(eq|gt|ge|lt|le)\s+("(?:[^"\\]|\\.)*"|true|false)\s*$/i;

const invalidFilter = (): ScimFault =>
  new ScimFault(400, 'filter: expected a single comparison on a filterable attribute', 'invalidFilter');

function comparisonOf(schema: string, filter: string): Comparison {
  const [, path = '', operator = '', text = ''] = COMPARISON.exec(filter) ?? [];
  try {
    const value = JSON.parse(text.startsWith('"') ? text : text.toLowerCase()) as string | boolean;
    return { attribute: pathIn(schema, path), operator: operator.toLowerCase(), value };
  } catch (error) {
    if (error instanceof SyntaxError) throw invalidFilter();
    throw error;
  }
}

/** What directories ask for all the time costs one look-up, however many there are. */
function byKey<T extends Searchable>(
  kind: Searched<T>,
  reader: ParsedReader,
  clientId: string,
  attribute: string,
  value: string,
): Promise<T | undefined> | undefined {
  if (attribute === 'id') return Promise.resolve(kind.byId(reader, value));
  if (attribute === kind.nameAttribute) return Promise.resolve(kind.byName(reader, namespaceIdOf(clientId), value));
  if (attribute !== 'externalid') return undefined;
  return (async () => {
    const id = await kind.index.idByExternalId(reader, clientId, value);
    return id === undefined ? undefined : kind.byId(reader, id);
  })();
}

/** @throws ScimFault `invalidFilter` */
function testOf(attribute: string, operator: string, value: string | boolean): (one: Searchable) => boolean {
  if (attribute === 'active' && operator === 'eq') return ({ disabled }) => disabled === !value;
  const ms = attribute === 'meta.lastmodified' && typeof value === 'string' ? Date.parse(value) : NaN;
  if (Number.isNaN(ms)) throw invalidFilter();
  switch (operator) {
    case 'gt':
      return ({ updatedMs }) => updatedMs > ms;
    case 'ge':
      return ({ updatedMs }) => updatedMs >= ms;
    case 'lt':
      return ({ updatedMs }) => updatedMs < ms;
    case 'le':
      return ({ updatedMs }) => updatedMs <= ms;
    default:
      return ({ updatedMs }) => updatedMs === ms;
  }
}
