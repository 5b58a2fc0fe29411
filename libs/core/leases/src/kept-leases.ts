/* What a restore keeps of leases. */
import type { RestoreContext } from '@coffer/core-api';
import type { DifferingRecord } from '@coffer/sdk';
import { applyRenewal, readRenewal } from './renewals.ts';

/** Gives a lease that both states have its present expiry. */
export async function keepExpiry(record: DifferingRecord, { readToken }: RestoreContext): Promise<void> {
  const renewal = await readRenewal(record.replaced, record.key, readToken);
  if (renewal) await applyRenewal(record.surviving, renewal, record.isDescendant, readToken);
}
