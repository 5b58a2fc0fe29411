import { loopShare } from '@coffer/kernel';
import { ANY_SUBJECT } from './losses.ts';
import type { Loss } from './losses.ts';
import { contextOf, sharedSubjectOf, subjectWith } from './row.ts';
import type { Particulars } from './row.ts';
import { RowTable } from './row-table.ts';
import { SegmentWriter } from './segment.ts';
import type { Tally, TallyRef, Use } from './tally-row.ts';

/** Memory that brings a flush forward: about 150,000 pairs of client and path. */
const FILLING_BYTES = 16 * 2 ** 20;
const SUBJECT_BYTES_MAX = 24 * 2 ** 20;
const BYTES_MAX = 32 * 2 ** 20;
const ROW_CHARACTERS_MAX = 8192;
/** The kinds of request that are remembered for one caller, and about what each takes. */
const KINDS_MAX = 32;
const KIND_BYTES = 400;
const LOSSES_MAX = 1000;
const ROWS_IN_SLICE = 256;

/** What a flush adds to one tally. */
export interface Addition extends TallyRef {
  /** Parts of one sorted run. */
  readonly segments: readonly Uint8Array[];
  readonly dropped: readonly Loss[];
}

/** All that tells requests apart, but for their particulars. */
export type RequestKey = readonly [caller: string, ...rest: (string | number | undefined)[]];

/** The rows of one tally and subject, with the memory that they take. */
interface Subject extends TallyRef {
  /** See `sharedSubjectOf`. */
  readonly name: string;
  bytes: number;
}

interface Context {
  readonly subject: Subject;
  /** In the table. Undefined if there was no room for it. */
  readonly number: number | undefined;
  readonly characters: number;
}

/** Requests with the same key. */
interface Kind {
  readonly key: RequestKey;
  readonly contexts: readonly Context[];
}

const NO_KINDS: readonly Kind[] = [];

/** Of two keys with the same caller. */
function areEqual(one: RequestKey, other: RequestKey): boolean {
  for (let index = 1; index < one.length; index++) if (one[index] !== other[index]) return false;
  return one.length === other.length;
}

/** It precedes a context in the table, so that the rows of one tally are sorted together. */
const prefixOf = ({ namespaceId, tally }: TallyRef): string => `${namespaceId} ${tally} `;

/** The requests that a node has served and not yet stored. Memory is bounded: what does not fit is noted as dropped. */
export class PendingUses {
  /** The times of all requests lie between these. */
  earliestMs = Infinity;
  latestMs = -Infinity;
  /** Requests were dropped, and there was no room to note their subjects. */
  hasOverflowed = false;
  readonly #table = new RowTable();
  /** The number of ''. */
  readonly #none = this.#table.numberOf('');
  /** By caller, the newest first. */
  readonly #kinds = new Map<string, readonly Kind[]>();
  readonly #subjects = new Map<string, Subject>();
  readonly #dropped = new Map<string, TallyRef & { readonly loss: Loss }>();
  #kindsBytes = 0;

  get isEmpty(): boolean {
    return this.earliestMs === Infinity;
  }

  get rowCount(): number {
    return this.#table.rowCount;
  }

  /** It should be stored before its time. */
  get isFilling(): boolean {
    return this.#bytes > FILLING_BYTES;
  }

  get #bytes(): number {
    return this.#table.bytes + this.#kindsBytes;
  }

  /**
   * Every request comes through here. One of a known kind costs a few lookups and builds no text, whatever its path.
   *
   * @param key it must determine the result of `describe`, but for the particulars
   */
  count(key: RequestKey, particulars: Particulars, nowMs: number, describe: () => readonly Use[]): void {
    if (nowMs < this.earliestMs) this.earliestMs = nowMs;
    if (nowMs > this.latestMs) this.latestMs = nowMs;
    for (const context of this.#contextsOf(key, describe)) this.#countIn(context, particulars, nowMs);
  }

  /** It leaves out the rows that begin while it runs. */
  async additions(): Promise<readonly Addition[]> {
    const additions = new Map<string, Addition & { segments: Uint8Array[]; dropped: Loss[] }>();
    const additionFor = ({ namespaceId, tally }: TallyRef): NonNullable<ReturnType<typeof additions.get>> =>
      additions.getOrInsert(prefixOf({ namespaceId, tally }), { namespaceId, tally, segments: [], dropped: [] });
    const writer = new SegmentWriter();
    let segments: Uint8Array[] = [];
    let [prefixed, context, rows] = ['', '', 0];
    for (const row of await this.#table.sorted(this.earliestMs)) {
      if (++rows % ROWS_IN_SLICE === 0) await loopShare();
      if (row.context !== prefixed) {
        prefixed = row.context;
        const [namespaceId = '', tally] = prefixed.split(' ', 2);
        const addition = additionFor({ namespaceId, tally: tally as Tally });
        context = prefixed.slice(prefixOf(addition).length);
        if (addition.segments !== segments && writer.bytes > 0) segments.push(writer.take());
        segments = addition.segments;
      }
      const { path, version, address, firstMs, lastMs, runs } = row;
      writer.add({ context, path, version, address, firstMs, lastMs, runs });
      if (writer.isFull) segments.push(writer.take());
    }
    if (writer.bytes > 0) segments.push(writer.take());
    for (const dropped of this.#dropped.values()) additionFor(dropped).dropped.push(dropped.loss);
    return [...additions.values()];
  }

  #contextsOf(key: RequestKey, describe: () => readonly Use[]): readonly Context[] {
    const kinds = this.#kinds.get(key[0]) ?? NO_KINDS;
    for (const kind of kinds) if (areEqual(kind.key, key)) return kind.contexts;
    const contexts = describe().map((use) => this.#contextOf(use));
    if (contexts.some(({ number }) => number === undefined) || this.#bytes > BYTES_MAX) return contexts;
    if (kinds.length < KINDS_MAX) this.#kindsBytes += KIND_BYTES + key[0].length;
    this.#kinds.set(key[0], [{ key, contexts }, ...kinds].slice(0, KINDS_MAX));
    return contexts;
  }

  #contextOf(use: Use): Context {
    const { namespaceId, tally } = use;
    const name = sharedSubjectOf(use);
    const text = prefixOf(use) + contextOf(use);
    const subject = this.#subjects.get(prefixOf(use) + name) ?? { namespaceId, tally, name, bytes: 0 };
    if (!this.#hasRoom(subject, text.length)) return { subject, number: undefined, characters: text.length };
    this.#subjects.set(prefixOf(use) + name, subject);
    const bytesBefore = this.#table.bytes;
    const number = this.#table.numberOf(text);
    subject.bytes += this.#table.bytes - bytesBefore;
    return { subject, number, characters: text.length };
  }

  #countIn({ subject, number, characters }: Context, { path, address, version }: Particulars, nowMs: number): void {
    if (number === undefined || !this.#hasRoom(subject, characters + path.length))
      return this.#drop(subject, path, nowMs);
    const { tally } = subject;
    const table = this.#table;
    const bytesBefore = table.bytes;
    const versionNumber = tally === 'readers' ? table.numberOf(version) : this.#none;
    const addressNumber = tally === 'secrets' ? this.#none : table.numberOf(address);
    table.count(number, table.numberOf(path), versionNumber, addressNumber, nowMs);
    subject.bytes += table.bytes - bytesBefore;
  }

  #hasRoom(subject: Subject, characters: number): boolean {
    return characters <= ROW_CHARACTERS_MAX && subject.bytes < SUBJECT_BYTES_MAX && this.#bytes < BYTES_MAX;
  }

  #drop({ namespaceId, tally, name }: Subject, path: string, nowMs: number): void {
    const whole = subjectWith(tally, name, path);
    const subject = whole.length > ROW_CHARACTERS_MAX ? ANY_SUBJECT : structuredClone(whole);
    const key = prefixOf({ namespaceId, tally }) + subject;
    const known = this.#dropped.get(key);
    if (!known && this.#dropped.size >= LOSSES_MAX) this.hasOverflowed = true;
    else this.#dropped.set(key, { namespaceId, tally, loss: [subject, Math.max(nowMs, known?.loss[1] ?? 0)] });
  }
}
