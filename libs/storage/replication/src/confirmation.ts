/* Whether a primary knows that no other site has replaced it, as pure functions of its records. */
import { enabledSite } from './records.ts';
import type { Records, Unconfirmed } from './records.ts';

/** Undefined unless this site is a primary that some secondary has not confirmed. */
export function unconfirmedOf(records: Records): Unconfirmed | undefined {
  const site = enabledSite(records);
  return site?.unconfirmed?.epoch === site?.epoch ? site?.unconfirmed : undefined;
}

/** Whether this site is a primary that must not serve clients. */
export function awaitsConfirmation(records: Records): boolean {
  const cause = unconfirmedOf(records)?.cause;
  const required = records.set?.config.requireConfirmation ?? 'never';
  return (
    cause === 'replaced' ||
    (cause === 'startup' && required !== 'never') ||
    (cause === 'disconnected' && required === 'always')
  );
}

/** @param siteIds the secondaries that are silent now. An operator's override covers only those that were then */
export function withSilentSites(
  before: Unconfirmed | undefined,
  siteIds: readonly string[],
  epoch: number,
): Unconfirmed | undefined {
  if (siteIds.length === 0) return undefined;
  const isNew = !before || (before.cause === 'overridden' && siteIds.some((id) => !before.siteIds.includes(id)));
  return { siteIds, epoch, cause: isNew ? 'disconnected' : before.cause };
}
