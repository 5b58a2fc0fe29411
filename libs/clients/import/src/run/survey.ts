import type { ApiClient } from '@coffer/api-client';
import { DOT_SEGMENTS, hasDotSegment } from '../source/dot-segments.ts';
import type { Entries } from '../translate/entries.ts';
import type { Left, Step } from '../translate/found.ts';
import { leftLease } from '../translate/leases.ts';
import { leftSync } from '../translate/sync-destinations.ts';
import { STAYS, UNNEEDED } from '../translate/translators.ts';
import { AccessGuard } from './access-guard.ts';
import { LeftBehind } from './left-behind.ts';
import type { Part } from './part.ts';
import { isUntracked } from './plan.ts';
import type { Action, Plan, Planning } from './plan.ts';
import { policyError } from './policy-checks.ts';
import { Tally } from './report.ts';
import type { PartReport } from './report.ts';
import type { Space } from './space.ts';

/** How many segments of a key tell what kind of entry it is. */
const TELLING = { ofMount: 1, ofServer: 2 } as const;

const BATCH_TOKENS = [
  'batch tokens (counted by role)',
  'the source does not store them, so they are invalid in Coffer',
  'have their clients log in again',
] as const;
const FIX_AND_RETRY = 'fix the cause in the source or in Coffer, and import again';
const NEVER_REVOKED = 'the credentials stay valid, and Coffer never revokes them';
const KV_LEASE: Left = { left: 'leases', why: 'the end of a KV lease revokes nothing', unneeded: true };

class Counts {
  readonly comes: Record<string, number> = {};
  readonly stays = new Tally();
  readonly unneeded = new Tally();
  rejected = 0;
}

/** Collects the report while the source is read, one part after the other. It includes what no translator reads. */
export class Survey {
  readonly leftBehind = new LeftBehind();
  /** The parts whose mount is not staged, and would get leases or credentials that Coffer acts on at once. */
  readonly liveParts = new Set<string>();
  readonly #root: ApiClient;
  readonly #planning: Planning;
  readonly #guard = new AccessGuard();
  readonly #reports: PartReport[] = [];
  #counts = new Counts();

  constructor(root: ApiClient, planning: Planning) {
    this.#root = root;
    this.#planning = planning;
  }

  noteLeft(component: string, item: Left, count = 1, counts = this.#counts): void {
    (item.unneeded ? counts.unneeded : counts.stays).add(item.left, item.why, item.remedy, count);
    this.leftBehind.add(component, item, count);
  }

  #noteAll(component: string, items: Iterable<Left>): Pick<PartReport, 'stays' | 'unneeded'> {
    const counts = new Counts();
    for (const item of items) this.noteLeft(component, item, 1, counts);
    return { stays: counts.stays.all, unneeded: counts.unneeded.all };
  }

  /** @throws ApiError, ConnectionError */
  async noteStep(part: Part, step: Step, action: Action | undefined): Promise<void> {
    const counts = this.#counts;
    if (step.plugin) this.leftBehind.plugins.add(part.namespace ? `${step.plugin}@${part.namespace}` : step.plugin);
    if (issuesBatchTokens(step)) counts.stays.add(...BATCH_TOKENS);
    const reason = await this.#knownRejection(part, step, action);
    if (reason === undefined) {
      if (step.external && part.isLive && (action === 'create' || action === 'replace')) this.liveParts.add(part.name);
      counts.comes[step.what] = (counts.comes[step.what] ?? 0) + 1;
      return;
    }
    counts.rejected++;
    this.#guard.noteFailure(part, step);
    counts.stays.add(step.policyName === undefined ? step.what : `policy "${step.policyName}"`, reason, FIX_AND_RETRY);
  }

  /** Why the import will not write a step, as far as that can be known without writing. */
  async #knownRejection(part: Part, step: Step, action: Action | undefined): Promise<string | undefined> {
    if (action === undefined && (isUntracked(part, this.#planning) || this.#planning.here.cutOverAt)) return undefined;
    const reason = this.#guard.check(part, step) ?? (typeof action === 'object' ? action.rejected : undefined);
    return reason ?? (action === 'create' || action === 'replace' ? policyError(this.#root, step) : undefined);
  }

  finishPart(part: Part): void {
    const { name, entries, refusal } = part;
    if (part.left) this.noteLeft(name, part.left);
    const count = refusal ? entries.takeUnread().reduce((sum) => sum + 1, 0) : 0;
    if (refusal && count > 0) this.noteLeft(name, { left: 'all stored data', ...refusal }, count);
    else if (refusal && part.isUserMount) this.noteLeft(name, { left: 'empty mount', ...refusal });
    for (const lease of unreadLeases(part)) this.noteLeft(name, lease);
    const { comes, stays, unneeded, rejected } = this.#counts;
    this.#counts = new Counts();
    if (refusal !== undefined) {
      this.#reports.push({ name, comes, stays: stays.all, unneeded: [] });
      return;
    }
    if (part.isUserMount && part.mountId === undefined) comes['mount that Coffer already has'] = 1;
    const rest = this.#noteAll(name, restOf(entries, part.unneeded ?? {}, {}, TELLING.ofMount));
    const cameAt = this.#planning.here.cameAt(part);
    this.#reports.push({
      name,
      ...(cameAt !== undefined && { cameAt }),
      ...(isUntracked(part, this.#planning) && { skipped: true }),
      comes,
      ...(rejected > 0 && { rejected }),
      stays: [...stays.all.toSorted((one, other) => one.what.localeCompare(other.what)), ...rest.stays],
      unneeded: [...unneeded.all, ...rest.unneeded],
    });
  }

  /** Call it once, after all parts. Parts that the source no longer has are reported for what is removed. */
  reports(spaces: readonly Space[], plan: Plan): readonly PartReport[] {
    const { records } = this.#planning.journal;
    const changes = new Map<string, { create: number; update: number; delete: number }>();
    const count = (part: string, kind: 'create' | 'update' | 'delete', more = 1): void => {
      const counts = changes.get(part) ?? { create: 0, update: 0, delete: 0 };
      changes.set(part, { ...counts, [kind]: counts[kind] + more });
    };
    for (const [part, more] of plan.newObjects) count(part, 'create', more);
    for (const [key, { part }] of records) {
      const action = plan.actions.get(key);
      if (action === 'create' || action === 'replace') count(part, action === 'create' ? 'create' : 'update');
      if (plan.removals.has(key)) count(part, 'delete');
    }
    const conflicts = Map.groupBy(plan.conflicts, ({ part }) => part);
    const named = new Set(this.#reports.map(({ name }) => name));
    const gone = [...changes.keys()].filter((name) => !named.has(name));
    const parts = [...this.#reports, ...gone.map((name) => ({ name, comes: {}, stays: [], unneeded: [] }))];
    // The root last: all others lie in it.
    const servers = spaces.toReversed().map(({ path, entries }) => ({
      name: path === '' ? 'system' : path,
      comes: {},
      ...this.#noteAll(path || 'system', restOf(entries, UNNEEDED, STAYS, TELLING.ofServer)),
    }));
    return [...parts, ...servers].map((report) => {
      const [changed, conflicting] = [changes.get(report.name), conflicts.get(report.name)];
      return {
        ...report,
        ...(changed && { changes: changed }),
        ...(conflicting && { conflicts: conflicting.map(({ object, reason }) => ({ object, reason })) }),
      };
    });
  }
}

function issuesBatchTokens({ body }: Step): boolean {
  if (typeof body === 'function') return false;
  const { token_type: type } = (body.config ?? body) as { readonly token_type?: unknown };
  return type === 'batch' || type === 'default-batch';
}

function* unreadLeases({ leases, namespace, refusal }: Part): Generator<Left> {
  if (!leases) return;
  const cause = refusal ? 'they are imported only with their mount' : 'they are not imported';
  const why = `${namespace ? 'leases of child namespaces are not imported' : cause}: ${NEVER_REVOKED}`;
  for (const key of leases.entries.takeUnread())
    yield leases.haveCredentials ? leftLease(leases.prefix + key, why, namespace) : KV_LEASE;
}

/** What nothing read, by the beginnings of the keys: a table has them, or so many segments tell. */
function* restOf(
  entries: Entries,
  unneeded: Readonly<Record<string, string>>,
  stays: Readonly<Record<string, Left>>,
  segments: number,
): Generator<Left> {
  const [useless, known] = [Object.entries(unneeded), Object.entries(stays)];
  for (const key of entries.takeUnread()) {
    const noUse = useless.find(([beginning]) => key.startsWith(beginning));
    if (hasDotSegment(key))
      yield { left: key, category: 'entries', why: DOT_SEGMENTS, remedy: 'copy it to another path in the source' };
    else if (noUse) yield { left: `entries at ${noUse[0]}`, why: noUse[1], unneeded: true };
    else yield known.find(([beginning]) => key.startsWith(beginning))?.[1] ?? unknown(key, segments);
  }
}

function unknown(key: string, segments: number): Left {
  const all = key.split('/');
  const left = `unrecognized data (${all.slice(0, segments).join('/')}${all.length > segments ? '/' : ''})`;
  if (/\bsync\b/.test(left)) return leftSync(left);
  return {
    left,
    why: 'Coffer has no importer for it, so the feature that stores it has its default settings',
    remedy: 'configure the feature again if you use it',
  };
}
