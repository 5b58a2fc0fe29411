import type { StorageView } from '@coffer/sdk';
import type { NameWalk } from '../names/name-walk.ts';
import { accounts, forgetAccount } from './accounts.ts';
import { bindings } from './bindings.ts';
import { forgetOrder, orders } from './orders.ts';

/** How long things are kept after their end, in milliseconds. */
export interface AcmeBuffers {
  readonly certificateMs: number;
  readonly accountMs: number;
}

export interface AcmeCounts {
  readonly orders: number;
  /** That were looked at. */
  readonly accounts: number;
  readonly endedAccounts: number;
  readonly removedAccounts: number;
}

export const NO_COUNTS: AcmeCounts = { orders: 0, accounts: 0, endedAccounts: 0, removedAccounts: 0 };

/** How far a run is: each pass looks at all records of a kind. */
export interface AcmeProgress {
  readonly pass: number;
  /** The last key that was looked at. */
  readonly after: string;
  readonly counts: AcmeCounts;
}

type Pass = (view: StorageView, name: string, buffers: AcmeBuffers, nowMs: number) => Promise<Partial<AcmeCounts>>;

/** An order goes some time after its certificate has ended, or at once if it came to nothing. */
const tidyOrder: Pass = async (view, name, { certificateMs }, nowMs) => {
  const order = await orders.get(view, name);
  if (!order) return {};
  const endMs = order.status === 'valid' ? order.certificateEndMs + certificateMs : order.expiresMs;
  if (endMs > nowMs) return {};
  const [accountId = '', id = ''] = name.split('/');
  await forgetOrder(view, accountId, id);
  const account = await accounts.get(view, accountId);
  if (account && order.certificateEndMs > account.usedMs)
    accounts.put(view, accountId, { ...account, usedMs: order.certificateEndMs });
  return { orders: 1 };
};

/** An account without orders ends, and goes as long after that again. */
const tidyAccount: Pass = async (view, id, { accountMs }, nowMs) => {
  const account = await accounts.get(view, id);
  if (!account) return {};
  const { status, usedMs, endedMs } = account;
  const isIdle = usedMs + accountMs < nowMs && (await orders.list(view, `${id}/`, { limit: 1 })).length === 0;
  if (isIdle && status === 'valid') {
    accounts.put(view, id, { ...account, status: 'revoked', endedMs: nowMs });
    return { accounts: 1, endedAccounts: 1 };
  }
  if (!isIdle || endedMs + accountMs > nowMs) return { accounts: 1 };
  forgetAccount(view, id, account);
  return { accounts: 1, removedAccounts: 1 };
};

const tidyBinding: Pass = async (view, id, { accountMs }, nowMs) => {
  const binding = await bindings.get(view, id);
  if (binding && binding.createdMs + accountMs < nowMs) bindings.delete(view, id);
  return {};
};

const PASSES = [
  [orders.prefix, tidyOrder],
  [accounts.prefix, tidyAccount],
  [bindings.prefix, tidyBinding],
] as const;

/** Looks at a page of records. @returns how far it is then; `pass` is undefined where all was looked at */
export async function tidyAcmePage(
  view: StorageView,
  walk: NameWalk,
  { pass, after, counts }: AcmeProgress,
  buffers: AcmeBuffers,
  nowMs: number,
  limit: number,
): Promise<Omit<AcmeProgress, 'pass'> & { readonly pass: number | undefined }> {
  const present = PASSES[pass];
  if (!present) return { pass: undefined, after: '', counts };
  const [prefix, tidy] = present;
  const names = await walk.few({ prefix }, after.slice(prefix.length), limit);
  const sum = { ...counts };
  for (const one of names)
    for (const [name, count] of Object.entries(await tidy(view, one, buffers, nowMs)))
      sum[name as keyof AcmeCounts] += count;
  const last = names.at(-1);
  return last === undefined ? { pass: pass + 1, after: '', counts: sum } : { pass, after: prefix + last, counts: sum };
}
