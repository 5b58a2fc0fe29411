/* Orders primaries by which took over from which, as a version vector. Generations of two sites are never compared. */
import { assert } from '@coffer/kernel';
import type { KnownPrimary, Lineage, Promoted, ReplicationSet } from './records.ts';

/** Four times the sites of a set: each enrollment may bring a new ID. */
const PREDECESSORS_MAX = 64;
/** That of the site which enabled replication. Every primary descends from it. */
const FIRST_GENERATION = 1;

/** The lineage of a primary whose past is unknown. */
const unrelated = ({ siteId, generation }: Promoted): Lineage => ({
  siteId,
  generation,
  since: generation,
  predecessors: [],
});

/** Adds other primaries, and their predecessors, to the predecessors of one. */
export function withPredecessors(lineage: Lineage, others: readonly Lineage[]): Lineage {
  const predecessors = [...lineage.predecessors, ...others.flatMap((other) => [other, ...other.predecessors])]
    .filter(({ siteId }) => siteId !== lineage.siteId)
    .map(({ siteId, generation }) => ({ siteId, generation }))
    .sort((one, other) => other.generation - one.generation)
    .filter((one, at, all) => all.findIndex(({ siteId }) => siteId === one.siteId) === at);
  return { ...lineage, predecessors: predecessors.slice(0, PREDECESSORS_MAX) };
}

/** The lineage of a site that takes over from these primaries. */
export const successorOf = (others: readonly Lineage[], promoted: Promoted): Lineage =>
  withPredecessors(unrelated(promoted), others);

/** The lineage of the primary that wrote the newest timeline. A stored lineage may lack promotions of the history. */
export function lineageOf({ history, lineage: stored }: Pick<ReplicationSet, 'history' | 'lineage'>): Lineage {
  let lineage = stored;
  for (const timeline of history) {
    const { siteId, generation } = timeline;
    if (lineage && generation <= lineage.generation) continue;
    // A site skips a generation only if it knows of another primary.
    if (lineage?.siteId === siteId && generation === lineage.generation + 1) lineage = { ...lineage, generation };
    else lineage = successorOf(lineage ? [lineage] : [], timeline);
  }
  assert(lineage !== undefined, 'a history has a timeline');
  return lineage;
}

/** What is known of another primary's past. */
export const lineageOfPrimary = ({ lineage, rank }: KnownPrimary): Lineage => lineage ?? unrelated(rank);

const knownGeneration = (lineage: Lineage, id: string): number =>
  [lineage, ...lineage.predecessors].find(({ siteId }) => siteId === id)?.generation ?? FIRST_GENERATION;

/** Whether a promotion is part of a lineage. */
export const includes = (lineage: Lineage, { siteId, generation }: Promoted): boolean =>
  knownGeneration(lineage, siteId) >= generation;

const tookOver = (one: Lineage, other: Lineage): boolean => knownGeneration(one, other.siteId) >= other.since;

/** Whether one primary comes after another. If neither does, their history is ambiguous. */
export function succeeds(one: Lineage, other: Lineage): boolean {
  if (includes(other, one)) return false;
  return includes(one, other) || (tookOver(one, other) && !tookOver(other, one));
}

/** The generation of a primary's `Rank`: above all predecessors, and not raised by undoing a demotion. */
export const announcedGeneration = ({ since, predecessors }: Lineage): number =>
  Math.max(since, ...predecessors.map(({ generation }) => generation + 1));
