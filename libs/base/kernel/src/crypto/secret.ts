import { createSecretKey, timingSafeEqual } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { inspect } from 'node:util';

const REDACTED = '[secret]';

/**
 * A value that does not print itself: not by `JSON.stringify`, string concatenation, `util.inspect` or a logger. Code
 * that needs the value says `reveal()`, which is easy to search for.
 */
export class Secret<T> {
  readonly #value: T;

  constructor(value: T) {
    this.#value = value;
  }

  /** The value itself. */
  reveal(): T {
    return this.#value;
  }

  toString(): string {
    return REDACTED;
  }

  toJSON(): string {
    return REDACTED;
  }

  [inspect.custom](): string {
    return REDACTED;
  }
}

/** Compares two texts or byte strings in a time that depends on their lengths only. */
export function equalInConstantTime(a: string | Uint8Array, b: string | Uint8Array): boolean {
  const left = typeof a === 'string' ? Buffer.from(a) : a;
  const right = typeof b === 'string' ? Buffer.from(b) : b;
  if (left.length !== right.length) {
    timingSafeEqual(left, left);
    return false;
  }
  return timingSafeEqual(left, right);
}

/** Overwrites key material that is no longer needed. */
export function wipe(bytes: Uint8Array | undefined): void {
  bytes?.fill(0);
}

/** Calls `use` with key material, and overwrites it afterwards, also when `use` throws. */
export function usingThenWipe<Bytes extends Uint8Array, Result>(bytes: Bytes, use: (bytes: Bytes) => Result): Result {
  try {
    return use(bytes);
  } finally {
    wipe(bytes);
  }
}

/** Moves a key into OpenSSL, which wipes it when the object is collected. `bytes` are overwritten. */
export const secretKeyOf = (bytes: Uint8Array): KeyObject => usingThenWipe(bytes, (key) => createSecretKey(key));
