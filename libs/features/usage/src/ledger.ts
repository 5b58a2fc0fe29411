/* Which periods the tallies cover, as pure functions. Times are in milliseconds since 1970. */
import type { OtherSite } from '@coffer/core-api';
import { isoTime } from '@coffer/kernel';
import { DAY_MS, dayOf } from './tally-row.ts';

export const LEDGER_RECORD = 'sys/usage/ledger';
/** A number that the active node raises to have all nodes store what they have counted. */
export const ROUND_RECORD = 'sys/usage/round';

/** Clocks that differ by less agree. */
export const CLOCK_TOLERANCE_MS = 60_000;
const GAPS_MAX = 100;
/** Two flushes. A disk that stays full is one gap. */
const OVERFLOW_PAUSE_MS_MAX = 10 * 60_000;

/** The time from a node's unsealing until it is sealed. It may hold requests that are not stored. */
export interface Session {
  readonly id: string;
  readonly nodeId: string;
  /** `SiteRef.id` and `SiteRef.name`. */
  readonly siteId: string;
  readonly siteName?: string | undefined;
  readonly startMs: number;
  /** Its requests until then are stored. */
  readonly storedMs: number;
  /** The last round that it has responded to. */
  readonly round: number;
}

/** A period in which requests may be missing from all tallies. */
export interface Gap {
  readonly reason: 'lost-node' | 'rollback' | 'clock' | 'downtime' | 'overflow' | 'several';
  readonly fromMs: number;
  readonly toMs: number;
  /** For `lost-node`. If the session stores again, nothing was lost. */
  readonly session?: Pick<Session, 'id' | 'nodeId' | 'siteName'>;
}

export interface Ledger {
  /** When the tallies began. */
  readonly sinceMs: number;
  /** The cluster was empty then, so nothing can have been used before. */
  readonly wasEmpty: boolean;
  readonly updatedMs: number;
  readonly sessions: readonly Session[];
  /** By their ends. */
  readonly gaps: readonly Gap[];
}

/** What a node says once all its rows are stored. */
export interface Checkpoint {
  readonly session: Session;
  /** What it has noticed itself. */
  readonly gaps: readonly Gap[];
  /** It serves no more requests. */
  readonly isLast: boolean;
}

const CAUSES: Readonly<Record<Exclude<Gap['reason'], 'lost-node'>, string>> = {
  rollback: 'a restore or a promotion took the tallies back',
  clock: 'a clock jumped, or the clocks of two nodes differed',
  downtime: 'no node was unsealed, or the clock jumped',
  overflow: 'a node had no room in its memory or on its disk',
  several: 'the tallies have many gaps',
};

export const nodeText = ({ nodeId, siteName }: Pick<Session, 'nodeId' | 'siteName'>): string =>
  `node "${nodeId}"${siteName === undefined ? '' : ` of site "${siteName}"`}`;

export function gapText({ reason, fromMs, toMs, session = { id: '', nodeId: '' } }: Gap): string {
  const cause = reason === 'lost-node' ? `${nodeText(session)} stopped before it stored its tallies` : CAUSES[reason];
  return `${cause}: requests between ${isoTime(fromMs)} and ${isoTime(toMs)} may be missing`;
}

/** The sites that may serve clients, but of which no node has a session. */
export const silentSites = (sessions: readonly Session[], sites: readonly OtherSite[]): readonly OtherSite[] =>
  sites
    .filter(({ isServing, isUnfenced }) => isServing === true || isUnfenced === true)
    .filter(({ id }) => !sessions.some(({ siteId }) => siteId === id));

export const withGaps = (ledger: Ledger, gaps: readonly Gap[]): Ledger => ({
  ...ledger,
  gaps: [...ledger.gaps, ...gaps],
});

/** Notes a period whose rows were dropped. It extends the last such gap if that has ended just before. */
export function withOverflow(ledger: Ledger, fromMs: number, toMs: number): Ledger {
  const last = ledger.gaps.findLast(({ reason }) => reason === 'overflow');
  const continues = last !== undefined && Math.abs(fromMs - last.toMs) <= OVERFLOW_PAUSE_MS_MAX;
  if (!continues) return withGaps(ledger, [{ reason: 'overflow', fromMs, toMs }]);
  const joined = { ...last, fromMs: Math.min(last.fromMs, fromMs), toMs: Math.max(last.toMs, toMs) };
  return { ...ledger, gaps: ledger.gaps.map((gap) => (gap === last ? joined : gap)) };
}

/** Ends sessions that can no longer store their requests. */
export function withLostSessions(ledger: Ledger, isLost: (session: Session) => boolean, toMs: number): Ledger {
  const gaps = ledger.sessions.filter(isLost).map(({ id, nodeId, siteName, storedMs }): Gap => {
    const session = { id, nodeId, siteName };
    return { reason: 'lost-node', fromMs: Math.min(storedMs, toMs), toMs: Math.max(storedMs, toMs), session };
  });
  return withGaps({ ...ledger, sessions: ledger.sessions.filter((session) => !isLost(session)) }, gaps);
}

/** A new session of a node proves that its former one has crashed, unless that has ended itself. */
export function withCheckpoint(before: Ledger, { session, gaps, isLast }: Checkpoint): Ledger {
  const others = before.sessions.filter(({ id }) => id !== session.id);
  const wasDown = before.sessions.length === 0 && session.startMs - before.updatedMs > DAY_MS;
  const downtime: Gap[] = wasDown ? [{ reason: 'downtime', fromMs: before.updatedMs, toMs: session.startMs }] : [];
  const known = before.gaps.filter((gap) => gap.session?.id !== session.id);
  const isFormer = ({ nodeId, siteId }: Session): boolean => nodeId === session.nodeId && siteId === session.siteId;
  const ledger = withLostSessions({ ...before, sessions: others, gaps: known }, isFormer, session.startMs);
  const sessions = isLast ? ledger.sessions : [...ledger.sessions, session];
  return withGaps({ ...ledger, sessions }, [...downtime, ...gaps]);
}

/** Drops expired gaps, and joins the oldest beyond the bound. Times that lie ahead come from a wrong clock. */
export function bounded(ledger: Ledger, nowMs: number, firstDay: number): Ledger {
  const past = (timeMs: number): number => (timeMs > nowMs + CLOCK_TOLERANCE_MS ? nowMs : timeMs);
  const gaps = ledger.gaps
    .filter(({ toMs }) => dayOf(toMs) >= firstDay)
    .map((gap) => ({ ...gap, fromMs: past(gap.fromMs), toMs: past(gap.toMs) }))
    .sort((one, other) => one.toMs - other.toMs);
  if (gaps.length > GAPS_MAX) {
    const oldest = gaps.splice(0, gaps.length - GAPS_MAX + 1);
    const fromMs = Math.min(...oldest.map((gap) => gap.fromMs));
    gaps.unshift({ reason: 'several', fromMs, toMs: Math.max(...oldest.map(({ toMs }) => toMs)) });
  }
  return { ...ledger, sinceMs: past(ledger.sinceMs), gaps };
}
