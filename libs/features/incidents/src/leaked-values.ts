/* What an exposure mark stores of leaked values, and how it finds them again without knowing them. */
import {
  MIN_SEARCHED_LENGTH,
  ValueFinder,
  credentialsIn,
  formsOf,
  isGeneratedKey,
  leavesOf,
  secretValuesOf,
  unguessableMatches,
  withInnerLeaves,
} from '@coffer/byte-tools';
import { loopShare } from '@coffer/kernel';
import type { KeyedHash } from '@coffer/kernel';

/** What separates a password from the rest of a URL, a connection string or a configuration file. */
const SEPARATORS = /[\s:@/=;,&"']+/;
/** Shorter parts of a text are too common to identify a value. */
export const PART_LENGTH_MIN = 6;
const DIGEST_LENGTH = 24;
/** How much of one secret is hashed because a checksum fits: about a second of work. */
const HASHED_CHARACTERS_MAX = 256 * 1024 * 1024;
/** A hash of fewer characters takes about as long. */
const HASH_COST_MIN = 512;
/** Ends the fingerprint of a value that only a reader of the secret could find in it. */
const BURIED = ':buried';

/** A fingerprint, taken apart. */
interface Substring {
  readonly fingerprint: string;
  readonly digest: string;
  readonly checksum: number;
}

/** Whether a credential is long enough to be searched for, at least as a whole. */
export const isDistinct = ({ length }: string): boolean => length >= PART_LENGTH_MIN;

/** Whether a credential is searched for within other texts. */
export const isLong = ({ length }: string): boolean => length >= MIN_SEARCHED_LENGTH;

/** Whether a credential is a generated key. The body of a private key has several lines. */
export const isKey = (value: string): boolean => isGeneratedKey(value.replaceAll('\n', ''));

/**
 * Whether `unguessableMatches` may miss one of the credentials in an ordinary text, as in `mysql -pPASSWORD`. A text
 * around one of the keys is found by that key.
 */
export async function hasPasswords(credentials: Iterable<string>): Promise<boolean> {
  const long = [...credentials].filter(isLong);
  const keys = new ValueFinder(long.filter(isKey));
  for (const credential of long) {
    await loopShare();
    if (!isKey(credential) && keys.valuesIn(credential).size === 0) return true;
  }
  return false;
}

/** The parts of a text in which a mark finds a short value. */
export const wordsOf = (text: string): readonly string[] => text.split(SEPARATORS).filter(isDistinct);

export const digestOf = (key: KeyedHash, value: string): string => key.hex(value).slice(0, DIGEST_LENGTH);

/** One byte: it spares the hashing of most parts of a text, and tells next to nothing of the value. */
function checksumOf(text: string): number {
  let sum = 0;
  for (let index = 0; index < text.length; index++) sum += text.charCodeAt(index);
  return sum & 0xff;
}

/** The digest of a value. A long one also has its length and checksum, by which it is found within any text. */
export function fingerprintOf(key: KeyedHash, value: string): string {
  const digest = digestOf(key, value);
  return value.length < MIN_SEARCHED_LENGTH ? digest : [digest, value.length, checksumOf(value)].join(':');
}

/** Whether a fingerprint is that of a long credential, and no mere digest. */
export const isOfLongValue = (fingerprint: string): boolean => fingerprint.includes(':');

/**
 * For a value that a reader found, and `unguessableMatches` did not accept. Other clients learn that the secret is
 * exposed, but not by which value: that would confirm the guess of a part.
 */
export const buriedFingerprint = (fingerprint: string): string => fingerprint + BURIED;

export const isBuried = (fingerprint: string): boolean => fingerprint.endsWith(BURIED);

/** Undoes `buriedFingerprint`. */
export const plainFingerprint = (fingerprint: string): string => fingerprint.replace(BURIED, '');

/** The digest with which a fingerprint begins. */
export const digestIn = (fingerprint: string): string => fingerprint.slice(0, DIGEST_LENGTH);

/** The texts and numbers of a secret, at any depth. Any of them may be the credential. */
function valuesOf(data: unknown): readonly string[] {
  const texts = leavesOf(data).flatMap(({ text }) => (text === '' ? [] : [text]));
  const found = texts.flatMap((text) => [text, ...credentialsIn(text).filter(isDistinct)]);
  // Without values, the keys are the secret.
  return found.length > 0 || !data ? found : [JSON.stringify(data)];
}

/** The values of a secret that make another secret a copy. Settings such as a host name do not. */
export const credentialsOf = (data: unknown): readonly string[] =>
  leavesOf(data)
    .flatMap((leaf) => withInnerLeaves(leaf))
    .flatMap(secretValuesOf)
    .filter(isDistinct);

async function digestsOf(key: KeyedHash, texts: readonly string[]): Promise<ReadonlySet<string>> {
  const digests = new Set<string>();
  for (const text of new Set(texts)) {
    await loopShare();
    digests.add(digestOf(key, text));
  }
  return digests;
}

/** Keyed hashes of the values in some versions of a secret. */
export const valueDigests = (key: KeyedHash, versions: readonly unknown[]): Promise<ReadonlySet<string>> =>
  digestsOf(key, versions.flatMap(valuesOf));

/** Each form of a text, with the test of whether a match in it is unguessable. */
function formsWithRule(text: string): readonly (readonly [string, ReturnType<typeof unguessableMatches>])[] {
  const isUnguessable = unguessableMatches(text);
  return [...formsOf(text)].map((form) => [form, isUnguessable] as const);
}

/** The fingerprints that are within a text, in any of its forms. If that takes too long to tell, all of them. */
async function substringsIn(
  key: KeyedHash,
  texts: ReadonlySet<string>,
  byLength: ReadonlyMap<number, readonly Substring[]>,
  isReadable: boolean,
): Promise<readonly string[]> {
  const found: string[] = [];
  let hashed = 0;
  for (const [form, isUnguessable] of texts.values().flatMap(formsWithRule)) {
    for (const [length, substrings] of byLength) {
      await loopShare();
      const byChecksum = Map.groupBy(substrings, ({ checksum }) => checksum);
      let checksum = checksumOf(form.slice(0, length));
      for (let start = 0; start + length <= form.length; start++) {
        const candidates = byChecksum.get(checksum);
        checksum = (checksum - form.charCodeAt(start) + form.charCodeAt(start + length)) & 0xff;
        if (!candidates) continue;
        await loopShare();
        hashed += Math.max(length, HASH_COST_MIN);
        if (hashed > HASHED_CHARACTERS_MAX) return [...byLength.values()].flat().map(({ fingerprint }) => fingerprint);
        const part = form.slice(start, start + length);
        const digest = digestOf(key, part);
        for (const { fingerprint } of candidates.filter((each) => each.digest === digest))
          if (isReadable || isBuried(fingerprint) || isUnguessable(form, start, part)) found.push(fingerprint);
      }
    }
  }
  return found;
}

/**
 * Tells which digests and fingerprints some versions of a secret hold. A digest matches a whole value, or a part
 * between separators. A fingerprint matches anywhere, also in a key and in encoded form.
 *
 * @param isReadable whether the client may read the versions. If not, only `unguessableMatches` count,
 *   and what a reader has found
 */
export async function heldBy(
  key: KeyedHash,
  versions: readonly unknown[],
  marked: readonly string[],
  isReadable: boolean,
): Promise<ReadonlySet<string>> {
  const values = versions.flatMap(valuesOf);
  const parts = values.flatMap(wordsOf);
  const digests = await digestsOf(key, [...values, ...parts]);
  const held = new Set<string>();
  const byLength = new Map<number, Substring[]>();
  for (const fingerprint of marked) {
    const [digest = '', length, checksum] = fingerprint.split(':');
    if (digests.has(digest)) held.add(fingerprint);
    else if (length !== undefined) {
      const substrings = byLength.get(Number(length)) ?? [];
      substrings.push({ fingerprint, digest, checksum: Number(checksum) });
      byLength.set(Number(length), substrings);
    }
  }
  if (byLength.size === 0) return held;
  const texts = new Set(versions.flatMap(leavesOf).flatMap(({ name, text }) => [name, text]));
  return held.union(new Set(await substringsIn(key, texts, byLength, isReadable)));
}
