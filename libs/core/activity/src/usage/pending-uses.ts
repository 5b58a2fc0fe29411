import { loopShare } from '@coffer/kernel';
import { ANY_SUBJECT, bucketKey } from './bucket.ts';
import type { Bucket } from './bucket.ts';
import { dayOf } from './tally-row.ts';
import type { TallyRow, Use } from './tally-row.ts';

/** Characters of all uses, as JSON: about 100,000 of them. One subject may take half. */
const CHARACTERS_MAX = 24 * 2 ** 20;
const USE_CHARACTERS_MAX = 8192;
const DROPPED_MAX = 1000;

/** What a node adds to one bucket. */
export interface Addition extends Bucket {
  readonly key: string;
  readonly namespaceId: string;
}

/** Equal requests of one day. */
interface Counter {
  readonly uses: readonly Use[];
  count: number;
  firstMs: number;
  lastMs: number;
}

type Dropped = Omit<Use, 'facts'> & { readonly lastMs: number };

const placeOf = ({ tally, namespaceId, subject }: Omit<Use, 'facts'>): string => `${tally} ${namespaceId} ${subject}`;

/** The requests that a node has served and not yet stored. Memory is bounded: what does not fit is noted as dropped. */
export class PendingUses {
  /** The times of all requests lie between these. */
  earliestMs = Infinity;
  latestMs = -Infinity;
  /** Requests were dropped, and there was no room to note their subjects. */
  hasOverflowed = false;
  /** The newest counter, by caller and by the rest of the request. */
  readonly #index = new Map<string, Map<string, Counter>>();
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
   * Every request comes through here, so a repeated one costs two lookups.
   *
   * @param caller with `key`, it must determine the result of `describe`
   */
  count(caller: string, key: string, nowMs: number, describe: () => readonly Use[]): void {
    this.earliestMs = Math.min(this.earliestMs, nowMs);
    this.latestMs = Math.max(this.latestMs, nowMs);
    const known = this.#index.get(caller)?.get(key);
    if (known && dayOf(known.lastMs) === dayOf(nowMs)) {
      known.count++;
      known.firstMs = Math.min(known.firstMs, nowMs);
      known.lastMs = Math.max(known.lastMs, nowMs);
      return;
    }
    const described = describe();
    const uses = described.filter((use) => this.#admit(use, nowMs));
    if (uses.length === 0) return;
    const counter = { uses, count: 1, firstMs: nowMs, lastMs: nowMs };
    this.#counters.push(counter);
    // A repetition must note again what is dropped.
    if (uses.length < described.length) return;
    const ofCaller = this.#index.get(caller) ?? new Map<string, Counter>();
    this.#characters += key.length + (ofCaller.size === 0 ? caller.length : 0);
    this.#index.set(caller, ofCaller.set(key, counter));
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
