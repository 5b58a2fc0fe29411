import { WRITABLE_TIME_MS } from '@coffer/kernel';

/** Times as texts of one length, so that the order of keys is that of times; enough until the year 33658. */
const TIME_DIGITS = 15;

/** What is wanted later is due at the end of the year 9999: larger numbers sort wrongly, and cannot be counted up. */
export const dueMsFor = (wantedMs: number): number =>
  Math.min(Math.max(0, Math.trunc(wantedMs)), WRITABLE_TIME_MS.most);

export const dueTime = (ms: number): string =>
  String(Math.min(Math.max(0, Math.trunc(ms)), 10 ** TIME_DIGITS - 1)).padStart(TIME_DIGITS, '0');

/** The value of a key that says all by itself, as those of indexes do. */
export const EMPTY = new Uint8Array(0);

/**
 * An index of what is to be done at a time: empty values under `<prefix><time>/<name>`, so that who looks for what is
 * due reads no more than that.
 */
export class DueIndex {
  /** Ends with `/`. */
  readonly prefix: string;

  constructor(prefix: string) {
    this.prefix = prefix;
  }

  key(dueMs: number, name: string): string {
    return `${this.prefix}${dueTime(dueMs)}/${name}`;
  }

  dueMsOf(key: string): number {
    return Number(key.slice(this.prefix.length, this.prefix.length + TIME_DIGITS));
  }

  nameOf(key: string): string {
    return key.slice(this.prefix.length + TIME_DIGITS + 1);
  }
}
