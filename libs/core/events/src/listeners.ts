import type { ChangeFlags } from '@coffer/core-api';
import { encodeJson, parseFrozen } from '@coffer/core-records';
import type { MaybePromise } from '@coffer/kernel';
import { whenReady } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { Selection } from './selection.ts';
import type { Webhook } from './webhooks/webhook.ts';

/**
 * The subscribers and webhooks of all nodes, in one record: each transaction that sends an event reads it. So none is
 * missed by somebody who begins to listen while it is written, and an event that nobody wants costs one look.
 */
export const LISTENERS = 'core/events/listeners';

export interface StoredListeners extends ChangeFlags {
  /** Until when some node has subscribers, in milliseconds since 1970. It says so again before that. */
  readonly subscribedUntilMs: number;
  readonly webhooks: readonly Webhook[];
  /** Blocks of private addresses that webhooks may be at. */
  readonly allowedAddresses: readonly string[];
}

export interface Listeners extends StoredListeners {
  /** What each webhook wants, by its id; none for one whose filter this version of the program cannot read. */
  readonly selections: ReadonlyMap<string, Selection>;
}

const NOBODY: Listeners = { subscribedUntilMs: 0, webhooks: [], allowedAddresses: [], selections: new Map() };

function parseListeners(bytes: Uint8Array): Listeners {
  const stored = parseFrozen(bytes) as StoredListeners;
  const selections = stored.webhooks.flatMap((webhook) => {
    const selection = selectionOf(webhook);
    return selection ? [[webhook.id, selection] as const] : [];
  });
  return { ...stored, selections: new Map(selections) };
}

/** Another version may have taken what this one refuses: writes go on all the same. */
function selectionOf({ namespace, wish }: Webhook): Selection | undefined {
  try {
    return new Selection(namespace, wish);
  } catch (error) {
    if (error instanceof RequestError) return undefined;
    throw error;
  }
}

type ListenersReader = Pick<Transaction, 'getParsed'>;

export const readListeners = (reader: ListenersReader): MaybePromise<Listeners> =>
  whenReady(reader.getParsed(LISTENERS, parseListeners), (found) => found ?? NOBODY);

/** Changes what is stored, as the transaction sees it. */
export async function changeListeners(
  tx: Transaction,
  change: (before: Listeners) => Partial<StoredListeners>,
): Promise<void> {
  const before = await readListeners(tx);
  // The selections are derived, and JSON leaves an undefined member out.
  const after = { ...before, ...change(before), selections: undefined };
  tx.put(LISTENERS, encodeJson(after));
}
