import type { ChainHead } from '@coffer/core-api';
import type { Random } from '@coffer/kernel';
import type { FieldFormat } from './chain-field.ts';
import type { ChainKey } from './chain-key.ts';

/** The request path of the entry that ends a chain. */
export const END_PATH = 'sys/internal/audit/end';

/** Numbers and authenticates the lines that one node gives to one device, from unsealing to sealing. */
export class HashChain {
  readonly id: string;
  /** Milliseconds since 1970. */
  readonly startMs: number;
  readonly #key: ChainKey;
  readonly #format: FieldFormat;
  #seq = 0;
  #prev = '';
  #prevMs = 0;

  constructor(key: ChainKey, format: FieldFormat, random: Random, startMs: number) {
    this.id = key.id + Buffer.from(random.bytes(8)).toString('hex');
    this.startMs = startMs;
    this.#key = key;
    this.#format = format;
  }

  get head(): ChainHead {
    return { id: this.id, seq: this.#seq, timeMs: this.#prevMs };
  }

  /** @returns the line with its `chain` field */
  append(line: string, nowMs: number, isLast = false): string {
    const link = { id: this.id, seq: this.#seq + 1, prev: this.#prev, prevMs: this.#prevMs, isLast };
    const before = this.#format.before(line);
    const field = this.#format.begin(link);
    this.advance(nowMs);
    this.#prev = this.#key.hmac(before, field);
    return before + field + this.#prev + this.#format.end;
  }

  /** Uses up a number. Called for an entry that never reaches the device, it leaves a gap in the log. */
  advance(nowMs: number): void {
    this.#seq++;
    this.#prevMs = Math.max(this.#prevMs, Math.floor(nowMs));
  }
}
