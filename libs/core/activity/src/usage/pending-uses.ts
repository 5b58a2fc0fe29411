import { loopShare } from '@coffer/kernel';
import { ANY_SUBJECT, bucketKey } from './bucket.ts';
import type { Bucket } from './bucket.ts';
import { dayOf } from './tally-row.ts';
import type { TallyRow, Use } from './tally-row.ts';

/** Characters of all uses, as JSON: about 100,000 of them. One subject may take half. */
const CHARACTERS_MAX = 24 * 2 ** 20;
const USE_CHARACTERS_MAX = 8192;
/** The counters that are compared for one caller, address and path. Any other request begins a new one. */
const ALIKE_MAX = 16;
const DROPPED_MAX = 1000;

/** What a node adds to one bucket. */
export interface Addition extends Bucket {
  readonly key: string;
  readonly namespaceId: string;
}

/** All that tells requests apart. */
export type RequestKey = readonly [
  caller: string,
  address: string,
  path: string,
  ...rest: (string | number | undefined)[],
];

/** Equal requests of one day. */
interface Counter {
  readonly key: RequestKey;
  readonly uses: readonly Use[];
  count: number;
  firstMs: number;
  lastMs: number;
}

type Dropped = Omit<Use, 'facts'> & { readonly lastMs: number };

const NO_COUNTERS: readonly Counter[] = [];

/** Of two keys with the same caller, address and path. */
function areEqual(one: RequestKey, other: RequestKey): boolean {
  for (let index = 3; index < one.length; index++) if (one[index] !== other[index]) return false;
  return one.length === other.length;
}

const placeOf = ({ tally, namespaceId, subject }: Omit<Use, 'facts'>): string => `${tally} ${namespaceId} ${subject}`;

/** The requests that a node has served and not yet stored. Memory is bounded: what does not fit is noted as dropped. */
export class PendingUses {
  /** The times of all requests lie between these. */
  earliestMs = Infinity;
  latestMs = -Infinity;
  /** Requests were dropped, and there was no room to note their subjects. */
  hasOverflowed = false;
  /** The newest counters, by caller, address and path. */
  readonly #index = new Map<string, Map<string, Map<string, readonly Counter[]>>>();
  readonly #counters: Counter[] = [];
  readonly #dropped = new Map<string, Dropped>();
  readonly #charactersBySubject = new Map<string, number>();
  #characters = 0;

  get isEmpty(): boolean {
    return this.earliestMs === Infinity;
  }

  /** It should be stored before its time. */
  get isFilling(): boolean {
    return this.#characters > CHARACTERS_MAX / 8;
  }

  /**
   * Every request comes through here, so a repeated one costs three lookups, and builds no text.
   *
   * @param key it must determine the result of `describe`
   */
  count(key: RequestKey, nowMs: number, describe: () => readonly Use[]): void {
    if (nowMs < this.earliestMs) this.earliestMs = nowMs;
    if (nowMs > this.latestMs) this.latestMs = nowMs;
    const alike = this.#index.get(key[0])?.get(key[1])?.get(key[2]) ?? NO_COUNTERS;
    for (const known of alike) {
      if (!areEqual(known.key, key) || dayOf(known.lastMs) !== dayOf(nowMs)) continue;
      known.count++;
      if (nowMs < known.firstMs) known.firstMs = nowMs;
      if (nowMs > known.lastMs) known.lastMs = nowMs;
      return;
    }
    const described = describe();
    const uses = described.filter((use) => this.#admit(use, nowMs));
    if (uses.length === 0) return;
    // A path is a slice of its request's text, all of which would stay in memory with it.
    const [caller, address, sliced, ...rest] = key;
    const path = structuredClone(sliced);
    const counter = {
      key: [caller, address, path, ...rest] as const,
      uses: structuredClone(uses),
      count: 1,
      firstMs: nowMs,
      lastMs: nowMs,
    };
    this.#counters.push(counter);
    this.#characters += key.join().length;
    // A repetition must note again what is dropped.
    if (uses.length < described.length) return;
    const byAddress = this.#index.get(caller) ?? new Map<string, Map<string, readonly Counter[]>>();
    const byPath = byAddress.get(address) ?? new Map<string, readonly Counter[]>();
    byPath.set(path, [counter, ...alike].slice(0, ALIKE_MAX));
    this.#index.set(caller, byAddress.set(address, byPath));
  }

  /** It leaves out the rows that begin while it runs. */
  async additions(): Promise<readonly Addition[]> {
    const additions = new Map<string, Addition & { rows: TallyRow[]; dropped: [string, number][] }>();
    const additionFor = (use: Omit<Use, 'facts'>): NonNullable<ReturnType<typeof additions.get>> => {
      const key = bucketKey(use);
      const addition = additions.get(key) ?? { key, namespaceId: use.namespaceId, rows: [], dropped: [] };
      additions.set(key, addition);
      return addition;
    };
    for (const { uses, count, firstMs, lastMs } of this.#counters.slice())
      for (const use of uses) {
        const turn = loopShare();
        if (turn) await turn;
        const { subject, facts } = use;
        additionFor(use).rows.push({ subject, facts, firstMs, lastMs, runs: [[dayOf(lastMs), count]] });
      }
    for (const dropped of this.#dropped.values()) additionFor(dropped).dropped.push([dropped.subject, dropped.lastMs]);
    return [...additions.values()];
  }

  #admit(use: Use, nowMs: number): boolean {
    const place = placeOf(use);
    const characters = JSON.stringify(use).length;
    const ofSubject = (this.#charactersBySubject.get(place) ?? 0) + characters;
    const total = this.#characters + characters;
    if (characters > USE_CHARACTERS_MAX || ofSubject > CHARACTERS_MAX / 2 || total > CHARACTERS_MAX) {
      this.#drop(use, nowMs);
      return false;
    }
    this.#charactersBySubject.set(place, ofSubject);
    this.#characters = total;
    return true;
  }

  #drop({ tally, namespaceId, subject }: Use, nowMs: number): void {
    const use = { tally, namespaceId, subject: subject.length > USE_CHARACTERS_MAX ? ANY_SUBJECT : subject };
    const known = this.#dropped.get(placeOf(use));
    if (!known && this.#dropped.size >= DROPPED_MAX) this.hasOverflowed = true;
    else this.#dropped.set(placeOf(use), { ...use, lastMs: Math.max(nowMs, known?.lastMs ?? 0) });
  }
}
