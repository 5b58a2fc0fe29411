import { randomBytes, randomInt, randomUUID } from 'node:crypto';

/** The only source of chance. Production has `systemRandom`; simulations bring a seeded one. */
export interface Random {
  /** `count` unpredictable bytes, in a buffer of their own. */
  bytes(count: number): Uint8Array;
  /** A version 4 UUID in lower case (RFC 9562, section 5.4). */
  uuid(): string;
  /** A whole number in [0, below), without bias. */
  below(below: number): number;
  /** `length` characters from 0-9A-Za-z, each chosen without bias. */
  base62(length: number): string;
}

const BASE62 = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';
/** Each digit of a number without bias is without bias. Five fit into 32 bits. */
const DIGITS_AT_ONCE = 5;
const DIGITS_BELOW = BASE62.length ** DIGITS_AT_ONCE;

/**
 * Nonces and ids come from a stock that is drawn at once: a call for each costs more than the encryption. Keys do not.
 */
const POOLED_BYTES_MAX = 16;
const POOL_BYTES = 4096;
let pool = new Uint8Array(0);
let poolAt = 0;

/** Each byte is given out once, and overwritten where it lay. */
function pooledBytes(count: number): Uint8Array {
  if (poolAt + count > pool.length) {
    pool = new Uint8Array(randomBytes(POOL_BYTES));
    poolAt = 0;
  }
  const bytes = pool.slice(poolAt, poolAt + count);
  pool.fill(0, poolAt, poolAt + count);
  poolAt += count;
  return bytes;
}

const NUMBERS = 1024;
const NUMBERS_BELOW = 2 ** 32;
let numbers = new Uint32Array(0);
let numbersAt = 0;

/** Each number is given out once, and overwritten where it lay. */
function pooledNumber(): number {
  if (numbersAt === numbers.length) {
    numbers = new Uint32Array(new Uint8Array(randomBytes(NUMBERS * 4)).buffer);
    numbersAt = 0;
  }
  const number = numbers[numbersAt] as number;
  numbers[numbersAt++] = 0;
  return number;
}

/** As `randomInt`, which costs many times as much: passwords take thousands of numbers. */
function numberBelow(below: number): number {
  // What is no such bound is refused there.
  if (!(Number.isInteger(below) && below > 0 && below <= NUMBERS_BELOW)) return randomInt(below);
  const cutoff = NUMBERS_BELOW - (NUMBERS_BELOW % below);
  for (;;) {
    const number = pooledNumber();
    // From there on they are thrown away, so that no remainder is likelier.
    if (number < cutoff) return number % below;
  }
}

/** The operating system's cryptographic random numbers. */
export const systemRandom: Random = {
  bytes: (count) => (count <= POOLED_BYTES_MAX ? pooledBytes(count) : new Uint8Array(randomBytes(count))),
  uuid: () => randomUUID(),
  below: numberBelow,
  base62(length) {
    const codes = Buffer.allocUnsafe(length);
    for (let at = 0, digits = 0; at < length; at++, digits = Math.floor(digits / BASE62.length)) {
      if (at % DIGITS_AT_ONCE === 0) digits = numberBelow(DIGITS_BELOW);
      codes[at] = BASE62.charCodeAt(digits % BASE62.length);
    }
    const text = codes.toString('latin1');
    codes.fill(0);
    return text;
  },
};
