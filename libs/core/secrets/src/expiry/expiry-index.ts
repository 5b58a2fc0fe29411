import { BarrierError } from '@coffer/barrier';
import type { EventSender, MountEntry, Mounts } from '@coffer/core-api';
import { MountView, ReadOnlyMountView, countKeys, keyPages, storagePrefixOf } from '@coffer/core-records';
import type { ParsingReader } from '@coffer/core-records';
import { DueIndex } from '@coffer/core-scheduler';
import { EXPIRY_KEY, EXPIRY_WARNING_DAYS, isoTime, loopShare, parseExpiryDate, trustedMs } from '@coffer/kernel';
import type { Clock, Random } from '@coffer/kernel';
import { EXPIRY_PREFIX, collection, expiryChanges } from '@coffer/sdk';
import type { ReadableView, SecretTree } from '@coffer/sdk';
import type { Transactor } from '@coffer/storage';

const WARNING_MS = EXPIRY_WARNING_DAYS * 86_400_000;
const SECRETS_PER_TRANSACTION = 32;
const KEYS_PER_PAGE = 500;

/** In the order that a date goes through them. */
const STATES = ['unreadable', 'valid', 'expiring', 'expired'] as const;
type State = (typeof STATES)[number];

interface IndexedSecret {
  /** 0 if the date is unreadable. */
  readonly expiresMs: number;
  /** Its event has been sent. */
  readonly state: State;
  /** Its key in the index of that state. The value there is the name, which may be too long for that key. */
  readonly indexKey: string;
}

const indexed = collection<IndexedSecret>(`${EXPIRY_PREFIX}s/`);
const indexOf = (state: State): DueIndex => new DueIndex(`${EXPIRY_PREFIX}${state}/`);

/** The states that time ends, and how long before the date. */
const TRANSITIONS = [
  { index: indexOf('valid'), leadMs: WARNING_MS },
  { index: indexOf('expiring'), leadMs: 0 },
];

export interface ExpiryIndexDeps {
  readonly barrier: ParsingReader;
  readonly transactor: Transactor;
  readonly mounts: () => Pick<Mounts, 'stillServes'>;
  readonly events: () => Pick<EventSender, 'send'>;
  readonly clock: Clock;
  readonly random: Random;
}

/** The number of secrets in each state. */
export type ExpiryCounts = ReadonlyMap<State, number>;

/**
 * The expiry dates of one mount, in its own storage. A state changes in the same transaction that sends its event, so
 * no event is lost or repeated. All methods throw StorageError, and the signal's reason.
 */
export class ExpiryIndex {
  readonly #deps: ExpiryIndexDeps;
  readonly #entry: MountEntry;
  readonly #tree: SecretTree;
  readonly #signal: AbortSignal;
  readonly #view: ReadableView;

  constructor(deps: ExpiryIndexDeps, entry: MountEntry, tree: SecretTree, signal: AbortSignal) {
    this.#deps = deps;
    this.#entry = entry;
    this.#tree = tree;
    this.#signal = signal;
    this.#view = new ReadOnlyMountView(deps.barrier, storagePrefixOf(entry));
  }

  /** Reads every secret, to find the dates that were set or removed by a release without this index. */
  async rebuild(): Promise<void> {
    await this.#updateBelow(indexed.prefix);
    const { prefix } = this.#tree;
    for await (const keys of keyPages(this.#view, prefix, KEYS_PER_PAGE)) {
      this.#signal.throwIfAborted();
      const dated: string[] = [];
      for (const name of keys.map((key) => key.slice(prefix.length))) {
        await loopShare();
        if ((await this.#dateOf(this.#view, name)) !== undefined) dated.push(name);
      }
      await this.#update(dated);
    }
  }

  /** Indexes changed dates and sends the events that are due. @returns when the next is due, or Infinity */
  async advance(): Promise<number> {
    await this.#updateBelow(expiryChanges.prefix);
    let nextMs = Infinity;
    for (const { index, leadMs } of TRANSITIONS)
      for await (const keys of keyPages(this.#view, index.prefix, SECRETS_PER_TRANSACTION)) {
        const untilMs = trustedMs(this.#deps.clock) + leadMs;
        const due = keys.filter((key) => index.dueMsOf(key) <= untilMs);
        const names = await Promise.all(due.map(async (key) => this.#view.getJson<string>(key)));
        await this.#update(names.filter((name) => name !== undefined));
        const later = keys[due.length];
        if (later === undefined) continue;
        nextMs = Math.min(nextMs, index.dueMsOf(later) - leadMs);
        break;
      }
    return nextMs;
  }

  /** Undefined for a mount without dates. */
  async counts(): Promise<ExpiryCounts | undefined> {
    const counts = new Map<State, number>();
    for (const state of STATES) counts.set(state, await countKeys(this.#view, indexOf(state).prefix));
    return counts.values().some((count) => count > 0) ? counts : undefined;
  }

  async #updateBelow(prefix: string): Promise<void> {
    for await (const keys of keyPages(this.#view, prefix, KEYS_PER_PAGE))
      await this.#update(keys.map((key) => key.slice(prefix.length)));
  }

  async #update(names: readonly string[]): Promise<void> {
    const { transactor, mounts } = this.#deps;
    for (let at = 0; at < names.length; at += SECRETS_PER_TRANSACTION) {
      await loopShare();
      await transactor.run(async (transaction) => {
        this.#signal.throwIfAborted();
        if (!(await mounts().stillServes(transaction, this.#entry))) throw new Error('the mount was moved or disabled');
        const view = new MountView(transaction, storagePrefixOf(this.#entry));
        for (const name of names.slice(at, at + SECRETS_PER_TRANSACTION)) await this.#updateSecret(view, name);
      });
    }
  }

  async #updateSecret(view: MountView, name: string): Promise<void> {
    const { clock, random, events } = this.#deps;
    if (await expiryChanges.has(view, name)) expiryChanges.delete(view, name);
    const before = await indexed.get(view, name);
    const date = await this.#dateOf(view, name);
    if (date === undefined) {
      if (before) for (const key of [before.indexKey, indexed.key(name)]) view.delete(key);
      return;
    }
    const [expiresMs, state] = date === 'unreadable' ? [0, date] : [date, stateAt(date, trustedMs(clock))];
    // A clock that is set back does not undo a state, which would repeat its event.
    if (before?.expiresMs === expiresMs && STATES.indexOf(before.state) >= STATES.indexOf(state)) return;
    if (before) view.delete(before.indexKey);
    const indexKey = indexOf(state).key(expiresMs, random.uuid());
    view.putJson(indexKey, name);
    indexed.put(view, name, { expiresMs, state, indexKey });

    const type = state === 'expiring' || state === 'expired' ? this.#tree.expiryEvents?.[state] : undefined;
    if (type === undefined) return;
    const [path] = this.#tree.readPaths(name);
    const details = { [EXPIRY_KEY]: isoTime(expiresMs) };
    await events().send(MountView.storeOf(view), this.#entry, { type, path, dataPath: path, modified: false, details });
  }

  async #dateOf(view: ReadableView, name: string): Promise<number | 'unreadable' | undefined> {
    try {
      const text = (await this.#tree.customMetadata?.(view, name))?.[EXPIRY_KEY];
      return text === undefined ? undefined : (parseExpiryDate(text) ?? 'unreadable');
    } catch (error) {
      // One damaged record must not stop the events of all others.
      if (error instanceof BarrierError && error.code === 'corrupt') return 'unreadable';
      throw error;
    }
  }
}

function stateAt(expiresMs: number, nowMs: number): State {
  if (expiresMs <= nowMs) return 'expired';
  return expiresMs - WARNING_MS <= nowMs ? 'expiring' : 'valid';
}
