import { encodeJson, parseFrozen } from '@coffer/core-records';
import type { Transaction } from '@coffer/storage';
import type { Client, TokenUse } from '../token-use.ts';
import { monthOf } from './months.ts';

/** Clients of all namespaces: a report still counts those of one that is gone. */
export const CLIENTS = 'sys/activity/clients/';

/** The first use of a client in a month. */
export interface MonthOfUse {
  /** `2026-12`, UTC. */
  readonly month: string;
  /** Milliseconds since 1970. */
  readonly firstMs: number;
  /** Accessor of the auth method whose token it was. */
  readonly mount: string;
}

/** A client as it is stored: written once in each month in which it is seen. */
export interface ClientRecord extends Omit<Client, 'mount'> {
  /** In their order. */
  readonly months: readonly MonthOfUse[];
}

export const parseClient = (bytes: Uint8Array): ClientRecord => parseFrozen(bytes) as ClientRecord;

const clientKey = (id: string): string => CLIENTS + encodeURIComponent(id);

function putClient(tx: Transaction, client: ClientRecord): void {
  tx.put(clientKey(client.id), encodeJson(client));
}

/** Counts the client of a token in the months in which it was used, unless it is counted there already. */
export async function countClient(tx: Transaction, { client, firstMs, lastMs }: TokenUse): Promise<void> {
  if (!client) return;
  const { mount, ...who } = client;
  const known = await tx.getParsed(clientKey(client.id), parseClient);
  const before = known?.months ?? [];
  const added = [firstMs, lastMs]
    .map((atMs) => ({ month: monthOf(atMs), firstMs: atMs, mount }))
    .filter(({ month }, index, all) => all.findIndex((other) => other.month === month) === index)
    .filter(({ month }) => !before.some((other) => other.month === month));
  if (added.length === 0) return;
  putClient(tx, { ...who, months: [...before, ...added].sort((a, b) => a.firstMs - b.firstMs) });
}

/** Forgets some months of a client, and the client with its last one. */
export async function forgetMonths(
  tx: Transaction,
  id: string,
  isForgotten: (month: string) => boolean,
): Promise<void> {
  const client = await tx.getParsed(clientKey(id), parseClient);
  if (!client) return;
  const months = client.months.filter(({ month }) => !isForgotten(month));
  if (months.length === 0) tx.delete(clientKey(id));
  else putClient(tx, { ...client, months });
}
