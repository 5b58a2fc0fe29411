import { randomUUID } from 'node:crypto';
import { NO_JITTER, backoffMs } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { callEngine, faultOf, isAway, currentIntents, workForCore } from '@coffer/core-engine-host';
import {
  MountView,
  creatingCluster,
  encodeJson,
  isRestored,
  keyPages,
  parseFrozen,
  rejectIfPaused,
  takeoverError,
} from '@coffer/core-records';
import { DueIndex, EMPTY, dueTime } from '@coffer/core-scheduler';
import type { ExternalEffects, LiveMount, PauseSources } from '@coffer/core-api';
import type { OwnedWork, ParsingReader } from '@coffer/core-records';
import type { IntentType, Intents, StorageView } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { Transactor } from '@coffer/storage';
import { dutiesPrefixOf } from './duty-keys.ts';
import { isInterrupted } from './is-interrupted.ts';
import { ResourceLocks } from './resource-locks.ts';

interface StoredIntent extends OwnedWork {
  readonly kind: string;
  readonly data: Readonly<Record<string, unknown>>;
  /** Attempts to undo it that failed. */
  readonly failures?: number;
}

export interface DutyDeps extends Pick<PauseSources, 'ownClusterId'> {
  readonly uuid: string;
  readonly barrier: ParsingReader;
  readonly transactor: Transactor;
  readonly clock: Clock;
  readonly log: Log;
  readonly effects?: ExternalEffects | undefined;
}

/**
 * More than requests and tasks may take: what another node had begun when it was lost has happened by then. What the
 * mount itself records outside of tasks counts as left behind after so long.
 */
const BEGUN_MS_MAX = 10 * 60_000;
const UNDO_MS_MAX = 60_000;
const FIRST_PAUSE_MS = 1000;
/**
 * A service that comes back finds all settled within seconds: pauses grow no longer than this while it is away. What it
 * refuses is tried so often for a while.
 */
const SOON_MS = 5000;
const SOON_FAILURES = 120;
/** Where many fail, so much for each: a service that is away is not asked all the time. */
const EACH_MS = 50;
const PAUSE_MS_MAX = 5 * 60_000;
/** When a mount is removed, so many are undone at the same time. */
const AT_ONCE = 16;
/** Ends the name of one that waits for its service. */
const AWAY = '/away';
/** Of those, how many one transaction makes due. */
const HURRIED_AT_ONCE = 64;

/** In lower case, since many external systems ignore case. */
const resourceOf = (type: IntentType<never> | undefined, data: StoredIntent['data']): string | undefined =>
  type?.resource && `${type.kind}/${type.resource(data).toLowerCase()}`;

/**
 * The effects of one mount that were begun and not settled. Each is stored under its id; those that are to be undone
 * are in an index of due times, too: `once/<id>`, or `twice/<id>` where the effect may still happen after the first
 * undoing. `/away` follows where its service did not answer.
 */
export class MountIntents implements Intents {
  readonly index: DueIndex;
  readonly #deps: DutyDeps;
  readonly #records: string;
  /** Ids for which a request or task of this node answers. */
  readonly #underWay = new Set<string>();
  /** Ids of those that could not be undone so far. */
  readonly #failing = new Set<string>();
  readonly #locks = new ResourceLocks();
  /** The id of the one that is tried every few seconds, however many wait for their service. The others follow it. */
  #scout: string | undefined;

  constructor(deps: DutyDeps) {
    this.#deps = deps;
    this.#records = `${dutiesPrefixOf(deps.uuid)}intent/`;
    this.index = new DueIndex(`${dutiesPrefixOf(deps.uuid)}undo/`);
  }

  async record(kind: string, data: Readonly<Record<string, unknown>>, type?: IntentType<never>): Promise<string> {
    const begun = currentIntents();
    const resource = resourceOf(type, data);
    if (begun && resource !== undefined) await this.#locks.attempt(resource, begun.finished);
    const { effects } = this.#deps;
    rejectIfPaused(this.#deps, 'external-call', 'change other systems');
    effects?.admit();
    const id = randomUUID();
    begun?.add(id);
    this.#underWay.add(id);
    const createdOn = creatingCluster(this.#deps);
    await this.#deps.transactor.run((transaction) => {
      transaction.put(this.#records + id, encodeJson({ kind, data, createdOn } satisfies StoredIntent));
    });
    if (!begun) workForCore(() => this.#deps.clock.after(BEGUN_MS_MAX, () => void this.abandonUnsettled([id], true)));
    // A site that takes over must know of the effect, to undo or finish it.
    await effects?.confirm();
    return id;
  }

  settle(view: StorageView, id: string): void {
    MountView.storeOf(view).delete(this.#records + id);
    this.#underWay.delete(id);
  }

  abandon(id: string, { mayStillHappen }: { readonly mayStillHappen: boolean } = { mayStillHappen: false }): void {
    this.#underWay.delete(id);
    currentIntents()?.delete(id);
    // As the core: the request's token may be good for nothing any more.
    workForCore(() => void this.#hurry([`${mayStillHappen ? 'twice' : 'once'}/${id}`]));
  }

  /** For who does not know what was settled. Never rejects. */
  async abandonUnsettled(ids: Iterable<string>, mayStillHappen: boolean): Promise<void> {
    for (const id of ids)
      try {
        // It is being undone already.
        if (this.#failing.has(id)) continue;
        if (await this.#get(id)) this.abandon(id, { mayStillHappen });
        else this.#underWay.delete(id);
      } catch (error) {
        this.#deps.log.debug('leaving a pending rollback to the next active node', { error });
      }
  }

  /**
   * This node leads: what no request or task of its own answers for was left behind by another one, which may still be
   * at it.
   */
  async adopt(): Promise<void> {
    const { barrier, clock } = this.#deps;
    this.#failing.clear();
    this.#scout = undefined;
    const ids = await barrier.list(this.#records);
    if (ids.length === 0) return;
    // Nothing is put off for so long, unless the clock was ahead.
    const to = this.index.prefix + dueTime(clock.nowMs() + 2 * BEGUN_MS_MAX);
    const due = await barrier.keys({ from: this.index.prefix, to });
    const known = new Set(due.map((key) => this.index.nameOf(key).split('/')[1]));
    await this.#hurry(ids.filter((id) => !known.has(id) && !this.#underWay.has(id)).map((id) => `twice/${id}`));
  }

  /**
   * Has them undone now. The batch reads nothing: it is written behind all that was, so that whoever finds the intent
   * afterwards knows that it was not settled, whatever became of an answer.
   */
  async #hurry(names: readonly string[]): Promise<void> {
    if (names.length === 0) return;
    const { transactor, clock, log } = this.#deps;
    try {
      await transactor.run((transaction) => {
        for (const name of names) transaction.put(this.index.key(clock.nowMs(), name), EMPTY);
      });
    } catch (error) {
      // The next active node finds them.
      if (isInterrupted(error, [])) return;
      log.warn('failed to record pending rollbacks; retrying', { error });
      clock.after(FIRST_PAUSE_MS, () => void this.#hurry(names));
    }
  }

  /** See `PauseSubject.isRestored`. @param name as it stands in the index */
  async isRestored(name: string): Promise<boolean> {
    const intent = await this.#get(name.split('/')[1] ?? '');
    return intent !== undefined && isRestored(this.#deps, intent);
  }

  /**
   * Undoes one that is due, or brings it to its end.
   *
   * @throws StorageError; the reason of a signal of `until`
   */
  async settleDue(mount: LiveMount, name: string, dueMs: number, until: readonly AbortSignal[]): Promise<void> {
    const { transactor, clock, log } = this.#deps;
    const [times = '', id = ''] = name.split('/');
    const key = this.index.key(dueMs, name);
    const intent = await this.#get(id);
    if (intent) {
      try {
        await this.#undo(mount, intent, until);
      } catch (error) {
        if (isInterrupted(error, until)) throw error;
        this.#failing.add(id);
        const { failures = 0 } = intent;
        // The first time, and each time that there were twice as many.
        const level = (failures & (failures - 1)) === 0 ? 'warn' : 'debug';
        log[level]('failed to roll back a change in an external system; retrying', faultOf(mount, 'undo', error));
        if (isAway(error)) this.#scout ??= id;
        else await this.#followScout(id);
        return this.#failed(`${times}/${id}${isAway(error) ? AWAY : ''}`, key, id, intent);
      }
    }
    await this.#followScout(id);
    this.#failing.delete(id);
    const type = mount.type.intentTypes?.find(({ kind }) => kind === intent?.kind);
    await transactor.run((transaction) => {
      transaction.delete(key);
      if (type?.undo && times === 'twice')
        transaction.put(this.index.key(clock.nowMs() + (type.latestMs ?? BEGUN_MS_MAX), `once/${id}`), EMPTY);
      else transaction.delete(this.#records + id);
    });
  }

  /** This one waits for its service no more. Where it is the scout, the others are tried at once. */
  async #followScout(id: string): Promise<void> {
    if (this.#scout !== id) return;
    const { barrier, transactor, clock } = this.#deps;
    const nowMs = clock.nowMs();
    for await (const keys of keyPages(barrier, this.index.prefix, HURRIED_AT_ONCE))
      await transactor.run((transaction) => {
        for (const key of keys.filter((each) => each.endsWith(AWAY) && this.index.dueMsOf(each) > clock.nowMs())) {
          transaction.delete(key);
          transaction.put(this.index.key(nowMs, this.index.nameOf(key)), EMPTY);
        }
      });
    this.#scout = undefined;
  }

  #failed(name: string, key: string, id: string, intent: StoredIntent): Promise<void> {
    const { transactor, clock } = this.#deps;
    const { failures = 0 } = intent;
    const spreadMs = id === this.#scout ? 0 : EACH_MS * this.#failing.size;
    const soonMs = backoffMs(failures, FIRST_PAUSE_MS, Math.max(SOON_MS, spreadMs), NO_JITTER);
    const isStuck = failures > SOON_FAILURES && !name.endsWith(AWAY);
    const laterMs = isStuck ? backoffMs(failures - SOON_FAILURES, SOON_MS, PAUSE_MS_MAX, NO_JITTER) : 0;
    const pauseMs = Math.min(Math.max(soonMs, laterMs), PAUSE_MS_MAX);
    return transactor.run((transaction) => {
      transaction.delete(key);
      transaction.put(this.index.key(clock.nowMs() + pauseMs, name), EMPTY);
      transaction.put(this.#records + id, encodeJson({ ...intent, failures: failures + 1 } satisfies StoredIntent));
    });
  }

  async #undo(mount: LiveMount, { kind, data }: StoredIntent, until: readonly AbortSignal[]): Promise<void> {
    if (mount.unavailable !== undefined) throw new Error(mount.unavailable);
    const type = mount.type.intentTypes?.find((candidate) => candidate.kind === kind);
    const settle = type?.undo ?? type?.resume;
    if (!settle) throw new Error(`the engine has no rollback handler of type ${kind}`);
    const call = { hook: 'undo', limitMs: UNDO_MS_MAX, until };
    const resource = resourceOf(type, data);
    await callEngine(mount, this.#deps.clock, call, (signal) => {
      if (resource === undefined) return settle(mount.engine, data, signal);
      return this.#locks.rollBack(resource, signal, async () => settle(mount.engine, data, signal));
    });
  }

  /** For the last time, before the mount goes. What the engine cannot undo is logged. @throws StorageError */
  async undoAll(mount: LiveMount): Promise<void> {
    const ids = await this.#deps.barrier.list(this.#records);
    const undo = async (id: string): Promise<void> => {
      try {
        const intent = await this.#get(id);
        if (!intent) return;
        // The original cluster has the same intent, and may have settled it since.
        const refusal = isRestored(this.#deps, intent) && takeoverError(this.#deps, 'roll back restored changes');
        if (refusal) throw refusal;
        await this.#undo(mount, intent, []);
      } catch (error) {
        if (error instanceof StorageError) throw error;
        const fault = faultOf(mount, 'undo', error);
        this.#deps.log.error('failed to roll back all incomplete operations of a mount being disabled', fault);
      }
    };
    for (let at = 0; at < ids.length; at += AT_ONCE) await Promise.all(ids.slice(at, at + AT_ONCE).map(undo));
  }

  async #get(id: string): Promise<StoredIntent | undefined> {
    return (await this.#deps.barrier.getParsed(this.#records + id, parseFrozen)) as StoredIntent | undefined;
  }
}
