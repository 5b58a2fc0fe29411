import { ApiError } from '@coffer/api-client';
import { inParallel, systemClock } from '@coffer/kernel';
import type { Call, Step } from '../translate/found.ts';
import { LEASE_IDS } from '../translate/leases.ts';
import { AccessGuard } from './access-guard.ts';
import { Batches, inStepOrder } from './batches.ts';
import { expiresBy } from './conflicts.ts';
import { mountKeyOf } from './conflicts.ts';
import { keyOf } from './journal.ts';
import type { JournalEvent, JournalRecord } from './journal.ts';
import type { LeftBehind } from './left-behind.ts';
import { called, labelOf, objectsOf, recordOf } from './objects.ts';
import type { SourceObject } from './objects.ts';
import type { Part } from './part.ts';
import { PENDING_MAX, digestOf } from './pending.ts';
import { REMOVAL, isUntracked } from './plan.ts';
import type { Action, Plan, Planning } from './plan.ts';
import { ABSENT, PRESENT } from './target.ts';
import type { ScratchResponses, Writer } from './target.ts';

/** What became of one part. */
export interface PartResult {
  readonly made: number;
  readonly updated: number;
  readonly deleted: number;
  /** Coffer had its own, which stayed as it is. */
  readonly there: number;
  readonly failures: readonly Failure[];
  /** What the server warned of when it accepted an object. */
  readonly warnings: readonly Warning[];
}

export type NamedResult = PartResult & { readonly name: string };

export interface Failure {
  readonly path: string;
  /** The ID of the object, where the path does not name it. */
  readonly object?: string;
  readonly reason: string;
}

export interface Warning {
  readonly object: string;
  readonly message: string;
}

export interface RunSettings {
  readonly writer: Writer;
  /** What the survey found. The run adds its rejections, and records it. */
  readonly leftBehind: LeftBehind;
  /** Gets how many objects of a part were handled so far. */
  readonly tell: (part: string, count: number) => void;
  /** The ID of the source, for which new mounts are staged. */
  readonly holdFor: string;
  /** Makes sure that what was read so far came from the source. @returns its Raft index @throws SourceError */
  readonly confirmSource: () => Promise<number | undefined>;
  /** Called after the last write. If the source has changed meanwhile, the cut-over needs another run. */
  readonly hasSourceChanged?: () => Promise<boolean>;
  /** For a scratch server: nothing is held back, and this gets the responses. */
  readonly scratch?: ScratchResponses | undefined;
}

const NOT_HELD =
  'Coffer already had this mount, so it is not staged and would act on the object while the source still does. ' +
  'Import it after the cut-over, or disable the mount in Coffer first';
const NO_REMOVAL = 'the source deleted it, but the API cannot: reset it by hand';
const REJECTED = { why: 'rejected or held back', remedy: 'fix the cause that the import prints, and import again' };
const TOKEN_ENDED = 'its token has ended in Coffer since the cut-over, so it is revoked';
const TOKEN_EXPIRED =
  'its token has expired or was revoked in Coffer. It keeps its own expiry: use lease revoke to end it sooner';

const isRejection = (error: unknown): error is ApiError => error instanceof ApiError && error.status < 500;
const reasonOf = (error: ApiError): string => error.errors.join('; ') || `status ${String(error.status)}`;

class Outcome {
  made = 0;
  updated = 0;
  deleted = 0;
  there = 0;
  readonly failures: Failure[] = [];
  readonly warnings: Warning[] = [];
  /** See `Writer.markPart`. */
  readonly pending: string[] = [];
  isMarked = false;
}

interface Work extends SourceObject {
  readonly action: Action | undefined;
  /** Before this run. */
  readonly before: JournalRecord | undefined;
  readonly record: JournalRecord;
}

/**
 * Carries out a plan. Each batch is recorded in the journal before it is sent, so a run can be killed at any time.
 * Methods throw SourceError, ConnectionError, and ApiError where the server fails: what it rejects is in the result.
 */
export class TakeOver {
  readonly #plan: Plan;
  readonly #planning: Planning;
  readonly #settings: RunSettings;
  readonly #writer: Writer;
  readonly #guard = new AccessGuard();
  readonly #outcomes = new Map<string, Outcome>();
  /** The parts whose outcome this run has recorded. */
  readonly #marked = new Set<string>();
  /** The mounts that were rejected: nothing in them has a place. */
  readonly #missingMounts = new Set<string>();

  constructor(plan: Plan, planning: Planning, settings: RunSettings) {
    this.#plan = plan;
    this.#planning = planning;
    this.#settings = settings;
    this.#writer = settings.writer;
  }

  /** Credentials are removed first and restrictions last, so an interrupted run has not lifted one too early. */
  async *run(parts: readonly Part[]): AsyncGenerator<NamedResult> {
    const { journal, here } = this.#planning;
    const wanted = parts.filter(({ refusal }) => refusal === undefined);
    await this.#begin(
      wanted,
      parts.filter(({ refusal }) => refusal).map(({ name }) => name),
    );
    const removals = [...journal.records].filter(([key]) => this.#plan.removals.has(key)).reverse();
    const isLate = ([key, { access }]: Removal): boolean => access === 'restricts' && !this.#plan.present.has(key);
    const early = removals.filter((removal) => !isLate(removal));
    const credentials = early.filter(([, { access }]) => access === 'grants');
    const others = early.filter(([, { access }]) => access !== 'grants');
    // What is still in use may be free once the writes are done.
    const late = [...(await this.#removeAll([...credentials, ...others], false)), ...removals.filter(isLate)];
    const unfinished = new Set(late.map(([, { part }]) => part));
    for (const part of wanted) {
      const isGuarded = this.#guard.isAlerted && part.access !== undefined;
      if (this.#plan.busyParts.has(part.name) || isGuarded) await this.#importPart(part);
      const isUnmarked = here.cameAt(part) === undefined || here.pendingOf(part.name) !== undefined;
      if (!unfinished.has(part.name) && (isUnmarked || this.#outcomes.has(part.name)))
        yield await this.#finish(part.name);
    }
    await this.#removeAll(late, true);
    for (const name of [...this.#outcomes.keys()]) yield await this.#finish(name);
    // The source no longer has these parts, and their rejections would keep the cut-over from being accepted.
    for (const name of here.pendingParts)
      if (journal.parts.has(name) && !this.#marked.has(name) && !wanted.some((part) => part.name === name))
        await this.#writer.markPart(name, []);
    await this.#writer.recordLeftBehind(this.#settings.leftBehind.record);
    const hasChanged = await this.#settings.hasSourceChanged?.();
    const source = await this.#sourceEvent();
    // Either way, the next run is a catch-up. The server allows the cut-over only if `finished` is the last event.
    await this.#writer.append(hasChanged ? [{ finished: true }, source] : [source, { finished: true }]);
  }

  /** Precedes every change: a running source may have changed since the last, or have been replaced. */
  async #sourceEvent(parts: readonly string[] = []): Promise<JournalEvent> {
    return { parts, index: await this.#settings.confirmSource() };
  }

  /** Records objects whose requests are about to be sent, so that the next run checks them if this one is stopped. */
  async #announce(records: readonly JournalRecord[]): Promise<void> {
    if (records.length > 0) await this.#record([await this.#sourceEvent(), ...records.map((put) => ({ put }))]);
  }

  async #begin(parts: readonly Part[], refused: readonly string[]): Promise<void> {
    const { journal } = this.#planning;
    const tracked = parts.filter((part) => !journal.parts.has(part.name) && !isUntracked(part, this.#planning));
    // They may be deleted along with another object, and the run be killed before it writes them again.
    const dependents = [...this.#plan.dependents].flatMap((key): JournalEvent[] => {
      const record = journal.records.get(key);
      return record ? [{ put: inDoubt(record) }] : [];
    });
    await this.#writer.append([
      { ...(await this.#sourceEvent(tracked.map(({ name }) => name))), refused },
      ...[...this.#plan.forgotten].map((key) => ({ drop: key })),
      ...dependents,
    ]);
  }

  #outcomeOf(part: string): Outcome {
    const outcome = this.#outcomes.get(part) ?? new Outcome();
    this.#outcomes.set(part, outcome);
    return outcome;
  }

  async #finish(name: string): Promise<NamedResult> {
    const { made, updated, deleted, there, failures, warnings, pending } = this.#outcomeOf(name);
    this.#outcomes.delete(name);
    await this.#writer.markPart(name, pending);
    this.#marked.add(name);
    warnings.sort((one, other) => one.object.localeCompare(other.object));
    return { name, made, updated, deleted, there, failures: failures.toSorted(byObject), warnings };
  }

  /** A rejection in a part that is not marked as pending would count as accepted by the operator. */
  async #record(events: readonly JournalEvent[]): Promise<void> {
    for (const [name, outcome] of this.#outcomes) {
      if (outcome.isMarked || outcome.pending.length === 0) continue;
      const earlier = this.#planning.here.pendingOf(name) ?? [];
      await this.#writer.markPart(name, [...new Set([...earlier, ...outcome.pending])].slice(0, PENDING_MAX));
      outcome.isMarked = true;
    }
    await this.#writer.append(events);
  }

  /** @param isLastTry whether a rejection is final @returns those that were rejected, and are to be tried again */
  async #removeAll(removals: readonly Removal[], isLastTry: boolean): Promise<readonly Removal[]> {
    const again: Removal[] = [];
    const events: JournalEvent[] = [];
    for (const group of groupsOf(removals)) {
      await this.#announce(group.flatMap(([, record]) => (record.status === 'imported' ? [inDoubt(record)] : [])));
      await inParallel(group, async ([key, record]) => {
        const reason = this.#plan.removals.has(mountKeyOf(record) ?? '') ? undefined : await this.#remove(record);
        const outcome = this.#outcomeOf(record.part);
        if (reason === undefined) {
          events.push({ drop: key });
          this.#settings.tell(record.part, ++outcome.deleted);
        } else if (!isLastTry && !this.#plan.present.has(key)) again.push([key, record]);
        else {
          events.push({ put: { ...record, rejected: REMOVAL } });
          outcome.failures.push({ path: record.id, reason: `not removed: ${reason}` });
          if (outcome.pending.length === 0) outcome.pending.push(REMOVAL);
          // Its successor would be written into the old object.
          if (this.#plan.present.has(key)) this.#plan.actions.set(key, { rejected: 'its predecessor was not removed' });
        }
      });
      await this.#record(events.splice(0));
    }
    return again;
  }

  /** @returns why it could not be removed */
  async #remove(record: JournalRecord): Promise<string | undefined> {
    const { namespace, remove } = record;
    if (!remove) return NO_REMOVAL;
    try {
      for (const call of remove) await this.#sendUnlessAbsent(namespace, call);
      return undefined;
    } catch (error) {
      if (!isRejection(error)) throw error;
      if ((await this.#writer.stateOf(record)) === ABSENT) return undefined;
      return error.status === 405 ? NO_REMOVAL : reasonOf(error);
    }
  }

  async #sendUnlessAbsent(namespace: string, call: Call): Promise<void> {
    try {
      await this.#writer.send(namespace, call);
    } catch (error) {
      if (!isRejection(error) || !error.isMissing) throw error;
    }
  }

  async #importPart(part: Part): Promise<void> {
    const { journal, reader } = this.#planning;
    const batches = new Batches<Work>((batch) => this.#importBatch(part, batch));
    let count = 0;
    for await (const object of objectsOf(part)) {
      if ('left' in object) continue;
      this.#settings.tell(part.name, ++count);
      const action = this.#plan.actions.get(object.key);
      const before = journal.records.get(object.key);
      if (action === undefined && this.#plan.frozen.has(object.key)) continue;
      // The guard also sees what is unchanged: a credential is withdrawn if its restriction fails.
      if (action === undefined && (part.access === undefined || !journal.owns(object.key))) continue;
      const record = recordOf(part, object, action === 'replace' ? 'replacing' : 'creating', reader.digest);
      await batches.add({ ...object, action, before, record }, object.step);
    }
    await batches.flush();
  }

  async #importBatch(part: Part, batch: readonly Work[]): Promise<void> {
    const sent = batch.filter(({ action }) => action === 'create' || action === 'replace');
    await this.#announce(sent.map(({ record }) => record));
    const events: JournalEvent[] = [];
    const written: Work[] = [];
    const failed: (readonly [work: Work, reason: string])[] = [];
    const outcome = this.#outcomeOf(part.name);
    await inStepOrder(batch, async (work) => {
      const { action, record } = work;
      const reason = this.#obstacle(part, work) ?? (await this.#write(part, work));
      if (reason !== undefined) {
        this.#noteFailure(part, work);
        failed.push([work, reason]);
      } else if (action === 'keep') events.push({ put: { ...record, status: 'kept' } });
      else if (action !== undefined) written.push(work);
      if (reason !== undefined || action === undefined) return;
      if (action === 'create') outcome.made++;
      else if (action === 'replace') outcome.updated++;
      else outcome.there++;
    });
    // The guard also withdraws objects that were not to be written, so these are not announced yet.
    await this.#announce(
      failed.flatMap(([{ action, before }]) => (action === undefined && before ? [inDoubt(before)] : [])),
    );
    await inParallel(failed, async ([work, reason]) => {
      events.push({ put: await this.#fail(part, work, reason) });
    });
    // Later steps of the batch may have changed how an object reads.
    await inParallel(written, async ({ key, action, record }) => {
      const state = record.read?.ignore === 'all' ? PRESENT : await this.#writer.stateOf(record);
      events.push(action === 'adopt' ? { put: { ...record, status: 'imported', state } } : { imported: key, state });
    });
    await this.#record(events);
  }

  #obstacle(part: Part, { step, action, record }: Work): string | undefined {
    const held = this.#settings.scratch ? undefined : this.#guard.check(part, step);
    if (held !== undefined) return held;
    if (typeof action === 'object') return action.rejected;
    if (action !== 'create' && action !== 'replace') return undefined;
    if (this.#missingMounts.has(mountKeyOf(record) ?? '')) return 'its mount was not imported';
    if (this.#planning.here.cutOverAt !== undefined) return undefined;
    return step.external && part.mountId === undefined ? NOT_HELD : undefined;
  }

  /** @returns why the server rejected it */
  async #write(part: Part, { key, id, step, action, before, record }: Work): Promise<string | undefined> {
    if (action !== 'create' && action !== 'replace') return undefined;
    const { replace } = step;
    // If it cannot be removed, it is overwritten; the server rejects that where it is not possible.
    if (action === 'replace' && replace === undefined) await this.#remove(before ?? record);
    const tokenEnd = await this.#tokenEndOf(record);
    const expiry = tokenEnd === TOKEN_ENDED ? { expire_time: new Date(systemClock.nowMs()).toISOString() } : {};
    const calls = action === 'replace' && typeof replace === 'object' ? replace : [this.#callOf(part, step, expiry)];
    try {
      for (const path of this.#plan.leftovers.get(key) ?? [])
        await this.#sendUnlessAbsent(record.namespace, { method: 'DELETE', path });
      const warnings: string[] = tokenEnd ? [tokenEnd] : [];
      for (const call of calls) warnings.push(...(await this.#writer.send(record.namespace, call, key)));
      if (warnings.length > 0) this.#settings.scratch?.set(key, warnings);
      for (const message of new Set(warnings)) this.#outcomeOf(part.name).warnings.push({ object: id, message });
      return undefined;
    } catch (error) {
      if (!isRejection(error)) throw error;
      this.#settings.scratch?.set(key, error);
      return reasonOf(error);
    }
  }

  /** A lease that follows after the cut-over has missed the end of its token. @returns the warning about that */
  async #tokenEndOf({ namespace, id, dependsOn: [owner = ''] = [] }: JournalRecord): Promise<string | undefined> {
    const { here, journal, reader } = this.#planning;
    if (here.cutOverAt === undefined || !id.startsWith(LEASE_IDS)) return undefined;
    const key = keyOf({ namespace, id: owner });
    const token = this.#plan.actions.has(key) ? undefined : journal.records.get(key);
    if (token?.status !== 'imported' || (await reader.stateOf(token)) !== ABSENT) return undefined;
    return expiresBy(token, systemClock.nowMs()) ? TOKEN_EXPIRED : TOKEN_ENDED;
  }

  #callOf(part: Part, step: Step, more: Call['body']): Call {
    const path = called(step.path);
    if (step.byReading) return { method: 'GET', path };
    const { holdFor } = this.#settings;
    // A plugin's storage can only be written on hold, also if its mount is retried after the cut-over.
    const needsHold = this.#planning.here.cutOverAt === undefined || part.isFollowing || step.plugin !== undefined;
    const isHeld = needsHold && step === part.mount && part.mountId !== undefined;
    return {
      path,
      body: { ...called(step.body), ...step.overrides, ...more, ...(isHeld && { import_hold: holdFor }) },
    };
  }

  /** Later steps must know of it at once. */
  #noteFailure(part: Part, { key, id, step, action }: Work): void {
    this.#settings.leftBehind.add(part.name, { left: labelOf({ key, id, step }), ...REJECTED });
    const { pending } = this.#outcomeOf(part.name);
    this.#guard.noteFailure(part, step);
    if (pending.length < PENDING_MAX) pending.push(digestOf(step));
    if (step === part.mount && action === 'create') this.#missingMounts.add(key);
  }

  /** Reports a rejection, and withdraws an earlier version that could grant too much. @returns its record */
  async #fail(part: Part, { id, step, before, record }: Work, reason: string): Promise<JournalRecord> {
    const { failures } = this.#outcomeOf(part.name);
    const path = called(step.path);
    const failed = (why: string): void => void failures.push({ path, ...(id !== path && { object: id }), reason: why });
    const rejected = record.digest;
    if (!before || before.status === 'rejected' || before.status === 'kept') {
      failed(reason);
      return before?.status === 'kept'
        ? { ...before, digest: '', rejected }
        : { ...record, status: 'rejected', rejected };
    }
    const remains = before.state === ABSENT ? undefined : await this.#withdraw(step, before);
    failed(remains === undefined ? reason : `${reason}. Its earlier version is still in effect (${remains})`);
    return { ...before, status: 'imported', digest: '', rejected, state: await this.#writer.stateOf(before) };
  }

  /** @returns why that failed */
  async #withdraw({ ifRejected }: Step, before: JournalRecord): Promise<string | undefined> {
    if (ifRejected) return this.#remove({ ...before, remove: [ifRejected()] });
    const reason = before.access === 'grants' ? await this.#remove(before) : undefined;
    return reason === NO_REMOVAL ? 'the API cannot delete it' : reason;
  }
}

type Removal = readonly [key: string, record: JournalRecord];

/** The record of an object that may be gone. */
const inDoubt = (record: JournalRecord): JournalRecord => ({ ...record, status: 'replacing' });

const byObject = (one: Failure, other: Failure): number =>
  (one.object ?? one.path) < (other.object ?? other.path) ? -1 : 1;

/** Removals between two writes to the journal. */
const GROUP_MAX = 500;

/** Neighbours of one part, which can be removed at the same time. */
function* groupsOf(removals: readonly Removal[]): Generator<readonly Removal[]> {
  let group: Removal[] = [];
  for (const removal of removals) {
    const [first, next] = [group[0]?.[1], removal[1]];
    if (first && (group.length >= GROUP_MAX || first.part !== next.part || first.inTurn || next.inTurn)) {
      yield group;
      group = [];
    }
    group.push(removal);
  }
  if (group.length > 0) yield group;
}
