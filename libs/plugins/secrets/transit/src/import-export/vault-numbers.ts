/** Numbers of keys, which Go writes into JSON as they are: far longer than a `number` holds. */
const LONG = /^-?\d{16,}$/;

/** Those of RSA keys with 4096 bits have 1234. Arithmetic with longer ones may take minutes. */
const DIGITS_MAX = 1300;
/** Enough for thousands of versions. */
const MEMBERS_MAX = 200_000;

/**
 * Numbers with 16 digits or more become `bigint`.
 *
 * @throws SyntaxError, also for a text that is there to take time
 */
export function parseExact(text: string): unknown {
  if (text.replaceAll(/[^,[{]+/g, '').length > MEMBERS_MAX) throw new SyntaxError('too many members');
  const revive = (_: string, value: unknown, { source = '' }: { readonly source?: string } = {}): unknown => {
    if (typeof value !== 'number' || source.length < 16) return value;
    if (source.length > DIGITS_MAX) throw new SyntaxError('a number with too many digits');
    return LONG.test(source) ? BigInt(source) : value;
  };
  return JSON.parse(text, revive as (key: string, value: unknown) => unknown);
}

export const writeExact = (value: unknown): string =>
  JSON.stringify(value, (_, part: unknown) =>
    typeof part === 'bigint' ? (JSON as unknown as { rawJSON(text: string): unknown }).rawJSON(part.toString()) : part,
  );

/** As JWK has numbers: big-endian bytes in base64url. @param bytes at least so many */
export function fromNumber(number: bigint, bytes = 0): string {
  const hex = number.toString(16);
  const even = hex.length % 2 === 0 ? hex : `0${hex}`;
  return Buffer.from(even.padStart(bytes * 2, '0'), 'hex').toString('base64url');
}

export const toNumber = (text = ''): bigint => BigInt(`0x${Buffer.from(text, 'base64url').toString('hex') || '0'}`);

/** The inverse of `a` modulo `n`, by Euclid's extended algorithm. */
export function inverse(a: bigint, n: bigint): bigint {
  let [rest, next] = [a % n, n];
  let [factor, nextFactor] = [1n, 0n];
  while (next !== 0n) {
    const times = rest / next;
    [rest, next] = [next, rest - times * next];
    [factor, nextFactor] = [nextFactor, factor - times * nextFactor];
  }
  return ((factor % n) + n) % n;
}
