import { hash } from 'node:crypto';

/** 6 MB. */
const SLOTS = 2 ** 20;
const COUNT_MAX = 0xff_ff;

/**
 * Counts for any number of names, in memory of a fixed size. A name has two slots, which it shares with others, and
 * each slot has the highest count of its names. So a count may be told too high or for too long, and never too low.
 */
export class SharedCounts {
  readonly #counts = new Uint16Array(SLOTS);
  readonly #endsSeconds = new Uint32Array(SLOTS);

  /** Times are in milliseconds, by the steady clock. */
  note(name: string, count: number, nowMs: number, endsMs: number): void {
    for (const slot of slotsOf(name)) {
      this.#counts[slot] = Math.min(COUNT_MAX, Math.max(count, this.#at(slot, nowMs)));
      this.#endsSeconds[slot] = Math.max(Math.ceil(endsMs / 1000), this.#endsSeconds[slot] ?? 0);
    }
  }

  of(name: string, nowMs: number): number {
    const [one, other] = slotsOf(name);
    return Math.min(this.#at(one, nowMs), this.#at(other, nowMs));
  }

  #at(slot: number, nowMs: number): number {
    return nowMs < (this.#endsSeconds[slot] ?? 0) * 1000 ? (this.#counts[slot] ?? 0) : 0;
  }
}

/** No key is needed: who can aim at the slots of a name can as well fail under that name. */
function slotsOf(name: string): readonly [number, number] {
  const digest = hash('sha256', name, 'buffer');
  return [digest.readUInt32BE(0) % SLOTS, digest.readUInt32BE(4) % SLOTS];
}
