/* What a site does when it learns of another primary, as pure functions of its records. */
import { includes, lineageOf, lineageOfPrimary, succeeds } from './lineage.ts';
import { enabledSite } from './records.ts';
import type { KnownPrimary, Lineage, Records } from './records.ts';
import { asPrimary } from './site-context.ts';

/** A primary that another site has announced. */
export interface Claim {
  readonly primary: KnownPrimary;
  /** `returning`: it serves, but was down until lately. `reported`: a third site names it, so its state is unknown. */
  readonly state: 'serving' | 'returning' | 'demoted' | 'reported';
}

/** Of this site's own primary. `starting`: it was down, and does not serve yet. */
export type PrimaryState = 'starting' | 'returning' | 'serving';

/** `supersede`: record the other primary as a predecessor. `yield`: a conflict in which this site stops. */
export type Verdict = 'ignore' | 'follow' | 'fence' | 'conflict' | 'yield' | 'supersede';

/**
 * Whether operators may have given up a successor and stayed with its predecessor: they demoted the successor, or it
 * was down and they promoted the predecessor again. History does not show which of two promotions came last.
 */
const mayBeAbandoned = (successor: Lineage, state: Claim['state'] | PrimaryState, predecessor: Lineage): boolean =>
  state === 'demoted' || ((state === 'returning' || state === 'starting') && !includes(successor, predecessor));

function replaces({ primary, state }: Claim, own: Lineage, isServing: boolean): boolean {
  const other = lineageOfPrimary(primary);
  return succeeds(other, own) && !(isServing && mayBeAbandoned(other, state, own));
}

/** What a primary does about a claim. */
export function primaryVerdict(records: Records, claim: Claim, state: PrimaryState): Verdict {
  const { site, set } = asPrimary(records);
  const [own, other] = [lineageOf(set), lineageOfPrimary(claim.primary)];
  if (includes(own, other) && (own.siteId === other.siteId || !includes(other, own))) return 'ignore';
  const known = site.conflicts?.find(({ id }) => id === claim.primary.id);
  const isKnown = known !== undefined && includes(lineageOfPrimary(known), other);
  // An operator settles a conflict, and no restart of either site does. Only a history that was missing can.
  if (isKnown && (known.lineage || !claim.primary.lineage)) return 'ignore';
  if (replaces(claim, own, state === 'serving')) return 'fence';
  if (succeeds(own, other) && !(claim.state === 'serving' && mayBeAbandoned(own, state, other)))
    return known ? 'supersede' : 'ignore';
  const isOtherServing = claim.state === 'serving' || claim.state === 'returning';
  return state === 'starting' && isOtherServing && !known ? 'yield' : 'conflict';
}

/** Whether a secondary should follow a claim. @param isServing its present primary is known to serve */
export function isNewPrimary(records: Records, claim: Claim, isServing: boolean): boolean {
  const site = enabledSite(records);
  if (!site || claim.primary.id === site.id) return false;
  const copied = records.set && lineageOf(records.set);
  const followed = site.primary && lineageOfPrimary(site.primary);
  const isCopyCurrent = copied && copied.siteId === followed?.siteId && includes(copied, followed);
  const own = isCopyCurrent ? copied : (followed ?? copied);
  return !own || replaces(claim, own, isServing);
}

/** Whether a secondary knows of a promotion that its copy lacks. */
export function lacksPromotion(records: Records): boolean {
  const primary = enabledSite(records)?.primary;
  return primary !== undefined && !(records.set && includes(lineageOf(records.set), lineageOfPrimary(primary)));
}
