import { randomFillSync, randomInt, randomUUID } from 'node:crypto';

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

/** The operating system's cryptographic random numbers. */
export const systemRandom: Random = {
  bytes: (count) => randomFillSync(new Uint8Array(count)),
  uuid: () => randomUUID(),
  below: (below) => randomInt(below),
  base62(length) {
    const codes = Buffer.alloc(length);
    for (let at = 0; at < length; at++) codes[at] = BASE62.charCodeAt(randomInt(BASE62.length));
    const text = codes.toString('latin1');
    codes.fill(0);
    return text;
  },
};
