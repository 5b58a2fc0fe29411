import type { Barrier } from '@coffer/barrier';
import { encodeJson, parseFrozen } from '@coffer/core-records';
import { invalidField } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';

/** By source ID: its `LeftBehindRecord`. */
export const LEFT_BEHIND = 'core/import-left-behind/';

export interface LeftItem {
  readonly component: string;
  readonly what: string;
  readonly count: number;
  readonly why: string;
  readonly remedy: string;
}

/** What the last finished import of a source has found. */
export interface LeftBehindRecord {
  readonly items: readonly (LeftItem & { readonly isAccepted: boolean })[];
  /** The external plugins of its mounts and connections, each as `type/name@version[@namespace]`. */
  readonly plugins: readonly string[];
}

export const leftBehindOf = async (
  from: Barrier | Transaction,
  source: string,
): Promise<LeftBehindRecord | undefined> =>
  (await from.getParsed(LEFT_BEHIND + source, parseFrozen)) as LeftBehindRecord | undefined;

export const describeItem = ({ what, count, why, remedy }: LeftItem): string =>
  `${what} (${String(count)}): ${why}${remedy && `. Remedy: ${remedy}`}`;

function itemOf(sent: unknown): LeftItem {
  const { component, what, count, why, remedy = '' } = Object(sent) as Readonly<Record<string, unknown>>;
  if (!Number.isSafeInteger(count) || [component, what, why, remedy].some((text) => typeof text !== 'string'))
    throw invalidField('items', 'expected objects with component, what, count, why and remedy');
  return { component, what, count, why, remedy } as LeftItem;
}

/**
 * The record that would replace the stored one. An item stays accepted unless its count has grown.
 *
 * @throws RequestError `bad-request`
 */
export async function nextLeftBehind(
  tx: Transaction,
  source: string,
  sent: readonly unknown[],
  plugins: readonly string[],
): Promise<LeftBehindRecord> {
  const keyOf = ({ component, what }: LeftItem): string => `${component}\n${what}`;
  const accepted = Map.groupBy((await leftBehindOf(tx, source))?.items.filter((item) => item.isAccepted) ?? [], keyOf);
  const items = sent.map(itemOf).map((item) => {
    return { ...item, isAccepted: accepted.get(keyOf(item))?.some(({ count }) => count >= item.count) ?? false };
  });
  return { items, plugins };
}

export function recordLeftBehind(tx: Transaction, source: string, record: LeftBehindRecord): void {
  tx.put(LEFT_BEHIND + source, encodeJson(record));
}

/** @throws RequestError `bad-request` */
export async function acceptLeftBehind(tx: Transaction, source: string, component: string): Promise<void> {
  const record = await leftBehindOf(tx, source);
  if (!record?.items.some((item) => item.component === component))
    throw invalidField('accept', 'expected a component that "operator import status" lists for this source');
  const items = record.items.map((item) => (item.component === component ? { ...item, isAccepted: true } : item));
  recordLeftBehind(tx, source, { ...record, items });
}
