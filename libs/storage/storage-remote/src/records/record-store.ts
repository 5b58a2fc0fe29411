import { sleep } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { Epoch, KeyRange, ListOptions } from '@coffer/storage';
import { dataOfVaultError } from '../data-of-vault.ts';
import { encodeChanges, portions, readChanges } from '../node/staged.codec.ts';
import type { Change } from '../node/staged.codec.ts';
import { Unreachable } from '../remote-store.ts';
import type { Dated, FedGroup, Feed, Group, GroupLimits, Head, RemoteStore } from '../remote-store.ts';
import { CommitSteps, commitsInSteps } from './commit-steps.ts';
import { batchesOf, chain } from './feed-entries.ts';
import { FORMAT, encodeHead, readHead } from './head.codec.ts';
import type { MarkedHead, Staged, StoredHead } from './head.codec.ts';
import {
  DATA,
  FEED,
  HEAD,
  STAGED,
  feedEntry,
  isFedBefore,
  isStagedBefore,
  stagedFolder,
  stagedPart,
} from './record-names.ts';
import type { FoundRecord, Records } from './records.ts';

const LOOK_AGAIN_MS = 20;
/** How long a reader waits while a large group is written, in milliseconds. */
const STAGED_MS_MAX = 2000;
/** A folder that is written to all the time is shown as it was seen at last. */
const LIST_ATTEMPTS_MAX = 5;
/** Groups of the feed that are read at once. */
const FEED_PAGE = 50;

/** What an entry of the feed holds beside keys. */
const ENTRY_BYTES = 100;

/**
 * A store in records of a database; see docs/internals/design/shared-database.md for what they hold. A group that fits
 * one transaction is one. A larger one is staged first, takes effect by the one transaction that names it in the head,
 * and is then put where it belongs; until it is there, nobody reads.
 */
export class RecordStore implements RemoteStore {
  readonly kind: string;
  readonly limits: GroupLimits;
  readonly #records: Records;
  readonly #clock: Clock;
  readonly #log: Log;
  /** Undefined where a commit appears at once. */
  readonly #steps: CommitSteps | undefined;
  readonly #hints = new Set<() => void>();
  /** As this node saw or wrote it last: another one is noticed when it is compared. */
  #seen: MarkedHead | undefined;
  /** The head that this node has begun with, was told of by the feed, or has written. */
  #announced: MarkedHead | undefined;

  constructor(records: Records, clock: Clock, log: Log) {
    const { changesMax, weightMax, valueBytesMax, keyBytesMax } = records.limits;
    this.kind = records.kind;
    this.#records = records;
    this.#clock = clock;
    this.#log = log;
    this.#steps = commitsInSteps(records) ? new CommitSteps(records, clock) : undefined;
    this.limits = {
      keysMax: 10_000,
      keyBytesMax,
      bytesMax: 32 * 1024 * 1024,
      valueBytesMax,
      fedBytesMax: valueBytesMax - ENTRY_BYTES,
      // The entry of the feed goes with them.
      keysAtOnce: changesMax - 1,
      bytesAtOnce: weightMax / 2,
      advice: 'split the write into smaller requests',
    };
  }

  async open(): Promise<void> {
    await this.#records.open(this.#log);
    const first = { epoch: 0, index: 0, first: undefined, staged: undefined, moved: '' };
    const { format, mark } = await this.#read();
    if (mark === undefined) {
      if (await this.#records.holdsDataOfVault()) throw dataOfVaultError(this.kind);
      await this.#replace(mark, first, []);
    } else if (format !== undefined && format !== FORMAT)
      throw new StorageError(
        'corrupt',
        `the records in ${this.kind} have format ${JSON.stringify(format)}: expected ${String(FORMAT)}`,
      );
    this.#records.watch(HEAD, () => {
      for (const hint of this.#hints) hint();
    });
  }

  async head(): Promise<Head> {
    const head = await this.#read();
    this.#announced ??= head;
    return { epoch: head.epoch, index: head.index };
  }

  async #read(): Promise<MarkedHead> {
    const [found] = await this.#records.read([HEAD]);
    return this.#note(found);
  }

  #note(found: FoundRecord | undefined): MarkedHead {
    return (this.#seen = { ...readHead(found?.value), mark: found?.mark });
  }

  /** @returns the new head; undefined: another one has replaced it */
  async #replace(
    mark: string | undefined,
    head: StoredHead,
    changes: readonly Change[],
  ): Promise<MarkedHead | undefined> {
    const written = await this.#records.write({ name: HEAD, mark, value: encodeHead(head) }, changes);
    this.#seen = written === undefined ? undefined : { ...head, format: FORMAT, isSound: true, mark: written };
    return this.#seen;
  }

  // ---- reading

  async get(key: string): Promise<Dated<Uint8Array | undefined>> {
    await this.#awaitAnnounced((changed) => changed === key);
    return this.#undisturbed(async () => {
      const [found, at] = await this.#records.read(this.#steps ? [DATA + key] : [DATA + key, HEAD]);
      return { value: found?.value, after: this.#note(this.#steps ? await this.#steps.head() : at) };
    });
  }

  /** Caches have dropped what the announced groups changed, and would keep a former value for good. */
  async #awaitAnnounced(isWanted: (key: string) => boolean): Promise<void> {
    if (this.#announced) await this.#steps?.awaitKeys(this.#announced, isWanted);
  }

  list(prefix: string, options: ListOptions): Promise<Dated<string[]>> {
    return this.#names(
      () => this.#records.list(DATA, prefix, options),
      (key) => key.startsWith(prefix),
    );
  }

  keys(range: KeyRange): Promise<Dated<string[]>> {
    const [from, to] = [Buffer.from(range.from), Buffer.from(range.to)];
    const isWithin = (key: Buffer): boolean => key.compare(from) >= 0 && key.compare(to) < 0;
    return this.#names(
      () => this.#records.keys(DATA, range),
      (key) => isWithin(Buffer.from(key)),
    );
  }

  /** @param isShown whether a change of a key can change the answer */
  async #names(ask: () => Promise<string[]>, isShown: (key: string) => boolean): Promise<Dated<string[]>> {
    await this.#awaitAnnounced(isShown);
    let attempts = 0;
    return this.#undisturbed(async (before) => {
      await this.#steps?.awaitKeys(before, isShown);
      const value = await ask();
      const after = this.#steps ? this.#note(await this.#steps.head()) : await this.#read();
      const isWhole = !this.#steps || ++attempts >= LIST_ATTEMPTS_MAX;
      return { value, after, torn: !isWhole && (await this.#isChanged(before, after, isShown)) };
    });
  }

  async #isChanged(before: Head, after: Head, isShown: (key: string) => boolean): Promise<boolean> {
    for (let index = before.index; index < after.index;) {
      const { groups } = await this.#feed(index);
      if (groups.length === 0 || groups.some(({ batches }) => batches?.flat().some(isShown) ?? true)) return true;
      index += batchesOf(groups);
    }
    return after.index < before.index;
  }

  /**
   * Reads until no staged group was on its way meanwhile; one that its writer does not end is ended here.
   *
   * @param ask reads, and then the head
   */
  async #undisturbed<T>(
    ask: (before: MarkedHead) => Promise<{ readonly value: T; readonly after: MarkedHead; readonly torn?: boolean }>,
  ): Promise<Dated<T>> {
    const untilMs = this.#clock.monotonicMs() + STAGED_MS_MAX;
    for (let before = this.#seen; ;) {
      before ??= await this.#read();
      const { value, after, torn = false } = await ask(before);
      const isQuiet = !before.staged && !after.staged && after.moved === before.moved;
      if (isQuiet && !torn) return { value, index: after.index };
      if (after.staged && this.#clock.monotonicMs() > untilMs) await this.#finish(after);
      else if (after.staged) await sleep(this.#clock, LOOK_AGAIN_MS);
      before = after.staged ? undefined : after;
    }
  }

  // ---- writing

  async commit(group: Group): Promise<boolean> {
    const { changesMax, weightMax } = this.#records.limits;
    const parts = (changes: readonly Change[]): Change[][] =>
      portions(changes, weightMax, changesMax, (change) => this.#records.weigh(change));
    const entry = Buffer.from(JSON.stringify({ id: group.id, batches: group.batches }));
    const fed: Change = [feedEntry(group.after + 1), entry];
    const changes = [...group.changes].map(([key, value]): Change => [DATA + key, value]);
    const [whole = [], ...rest] = parts([fed, ...changes]);
    const staged = rest.length > 0 ? await this.#stage(group, parts(changes)) : undefined;
    const index = group.after + group.batches.length;
    // A staged group is not read before it is complete.
    const first = staged ? undefined : group.after + 1;
    for (;;) {
      const before = await this.#headBefore(group);
      if (!before) return false;
      const written = await this.#replace(before.mark, { ...before, index, first, staged }, staged ? [fed] : whole);
      if (!written) continue;
      this.#steps?.note(written, []);
      if (index >= (this.#announced?.index ?? 0)) this.#announced = written;
      await this.#finishNow(written);
      return true;
    }
  }

  /** The head if it is where the group begins. */
  async #headBefore({ epoch, after }: Group): Promise<MarkedHead | undefined> {
    const isBefore = (head: MarkedHead): boolean => !head.staged && head.epoch === epoch && head.index === after;
    if (this.#seen && isBefore(this.#seen)) return this.#seen;
    const head = await this.#finished();
    return isBefore(head) ? head : undefined;
  }

  async #stage({ id, epoch }: Group, parts: readonly (readonly Change[])[]): Promise<Staged> {
    const staged = { id, epoch, parts: parts.length };
    for (const [at, part] of parts.entries()) await this.#records.put(stagedPart(staged, at), encodeChanges(part));
    return staged;
  }

  /** The group has taken effect: whatever goes wrong now, it was not refused. */
  async #finishNow(head: MarkedHead): Promise<void> {
    try {
      await this.#finish(head);
    } catch (cause) {
      throw new Unreachable('a large write is committed, but moving its staged chunks into place failed', { cause });
    }
  }

  /** Puts a staged group where it belongs. Whoever does it, and however often, the outcome is the same. */
  async #finish(head: MarkedHead): Promise<void> {
    const { staged, mark } = head;
    if (!staged) return;
    for (let at = 0; at < staged.parts; at++) {
      const [now, part] = await this.#records.read([HEAD, stagedPart(staged, at)]);
      // Someone else has finished it.
      if (now?.mark !== mark) return;
      const changes = readChanges(part?.value, this.#records.limits.changesMax);
      if (!changes?.every(([name]) => name.startsWith(DATA))) {
        this.#log.error('a staged chunk of a large write is missing or unreadable; discarding the rest', {
          id: staged.id,
          at,
        });
        break;
      }
      if ((await this.#records.write({ name: HEAD, mark }, changes)) === undefined) return;
    }
    const isOver = await this.#replace(mark, { ...head, staged: undefined, moved: staged.id }, []);
    if (isOver) await this.#records.removeFolder(stagedFolder(staged));
  }

  /** The head, once no group is on its way. */
  async #finished(): Promise<MarkedHead> {
    for (;;) {
      const head = await this.#read();
      if (!head.staged) return head;
      await this.#finish(head);
    }
  }

  async claim(epoch: Epoch): Promise<Head> {
    for (;;) {
      const head = await this.#finished();
      if (head.epoch >= epoch && head.isSound) return { epoch: head.epoch, index: head.index };
      await this.#steps?.awaitKeys(head, () => true);
      const raised = { ...head, epoch: Math.max(epoch, head.epoch), first: undefined };
      const claimed = await this.#replace(head.mark, raised, []);
      if (!claimed) continue;
      await this.#removeStaged(claimed.epoch);
      return { epoch: claimed.epoch, index: claimed.index };
    }
  }

  /** Parts whose writers never came to name them: no group of a former epoch can be named any more. */
  async #removeStaged(before: Epoch): Promise<void> {
    for (const folder of await this.#records.list(STAGED, '', {}))
      if (isStagedBefore(folder, before)) await this.#records.removeFolder(STAGED + folder);
  }

  // ---- the feed

  async feed(after: number): Promise<Feed> {
    const { head, groups } = await this.#feed(after);
    const newest = groups.at(-1);
    if (newest && newest.first === head.first) this.#steps?.note(head, newest.batches);
    this.#announced = head;
    return { head: { epoch: head.epoch, index: head.index }, groups };
  }

  async #feed(after: number): Promise<{ readonly head: MarkedHead; readonly groups: readonly FedGroup[] }> {
    // Where one request reads one state, it usually finds all that is needed.
    const [at, first] = this.#steps ? [] : await this.#records.peek([HEAD, feedEntry(after + 1)]);
    const head = at ? this.#note(at) : await this.#read();
    if (head.index <= after) return { head, groups: [] };
    const entry = first ?? (await this.#entry(after + 1));
    if (!entry) return { head, groups: await this.#groupAround(after + 1) };
    const groups = chain(after + 1, [entry], head.index);
    const next = after + 1 + batchesOf(groups);
    if (next <= head.index) {
      const ahead = Array.from({ length: Math.min(FEED_PAGE, head.index - next + 1) }, (_, way) => next + way);
      // An entry that this misses is the first of the next call.
      groups.push(...chain(next, await this.#records.peek(ahead.map(feedEntry)), head.index));
    }
    return { head, groups };
  }

  /** The group that has begun before an index and includes it, if any. An entry is named by its first batch. */
  async #groupAround(index: number): Promise<FedGroup[]> {
    const from = Math.max(1, index - this.limits.keysAtOnce);
    if (from === index) return [];
    const entries = await this.#records.peek(Array.from({ length: index - from }, (_, way) => feedEntry(from + way)));
    const at = entries.findLastIndex((entry) => entry !== undefined);
    const groups = chain(from + at, [entries[at]], index);
    return from + at + batchesOf(groups) > index ? groups : [];
  }

  async #entry(first: number): Promise<FoundRecord | undefined> {
    if (this.#steps) return this.#steps.entry(first);
    const [entry] = await this.#records.read([feedEntry(first)]);
    return entry;
  }

  async holds({ id, after }: Pick<Group, 'id' | 'after'>): Promise<boolean> {
    const groups = chain(after + 1, [await this.#entry(after + 1)], Number.POSITIVE_INFINITY);
    if (!groups.some((group) => group.id === id)) return false;
    // The writer announces the group next, and builds on it.
    await this.#steps?.awaitKeys(await this.#read(), () => true);
    return true;
  }

  async trim(upTo: number): Promise<void> {
    for (const folder of await this.#records.list(FEED, '', {}))
      if (isFedBefore(folder, upTo)) await this.#records.removeFolder(FEED + folder);
  }

  nowMs(): Promise<number> {
    return this.#records.nowMs();
  }

  onHint(listener: () => void): void {
    this.#hints.add(listener);
  }

  close(): Promise<void> {
    return this.#records.close();
  }
}
