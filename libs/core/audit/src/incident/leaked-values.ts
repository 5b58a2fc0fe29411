import { unescape } from 'node:querystring';
import { loopShare } from '@coffer/kernel';
import type { KeyedHash } from '@coffer/kernel';
import { isRawJson } from '@coffer/sdk';

/** What separates a password from the rest of a URL, a connection string or a configuration file. */
const SEPARATORS = /[\s:@/=;,&"']+/;
/** Shorter parts of a text are too common to identify a value. */
const PART_LENGTH_MIN = 6;
const DIGEST_LENGTH = 24;
const URL_PASSWORD = /:\/\/[^\s:/@]*:([^\s@]{1,256})@/g;
/** As in a connection string, an environment file, JSON or YAML. */
const ASSIGNED_SECRET = /(?:pass(?:word|wd)?|pwd|secret|token|key)["']? *[=:] *(?:"([^"]*)"|'([^']*)'|([^\s;&]+))/gi;

/** The credentials within a text: they stay leaked when the text around them changes. */
function credentialsIn(text: string): readonly string[] {
  return [
    ...text.matchAll(URL_PASSWORD).map(([, password = '']) => unescape(password)),
    ...text.matchAll(ASSIGNED_SECRET).map(([, double, single, bare = '']) => double ?? single ?? bare),
  ].filter(({ length }) => length >= PART_LENGTH_MIN);
}

/** The texts and numbers of a secret, at any depth. Any of them may be the credential. */
function valuesOf(data: unknown): readonly string[] {
  const values: string[] = [];
  // A list that grows, since clients choose how deep the data is.
  const waiting = [data];
  for (const next of waiting) {
    if (typeof next === 'string' || typeof next === 'number') values.push(String(next).trim());
    else if (typeof next !== 'object' || next === null) continue;
    else if (isRawJson(next)) values.push(next.rawJSON);
    else for (const inner of Object.values(next)) waiting.push(inner);
  }
  const found = values.filter((value) => value !== '').flatMap((value) => [value, ...credentialsIn(value)]);
  // Without values, the keys are the secret.
  return found.length > 0 || !data ? found : [JSON.stringify(data)];
}

async function digestsOf(key: KeyedHash, texts: readonly string[]): Promise<ReadonlySet<string>> {
  const digests = new Set<string>();
  for (const text of new Set(texts)) {
    await loopShare();
    digests.add(key.hex(text).slice(0, DIGEST_LENGTH));
  }
  return digests;
}

/** Keyed hashes of the values in some versions of a secret. */
export const valueDigests = (key: KeyedHash, versions: readonly unknown[]): Promise<ReadonlySet<string>> =>
  digestsOf(key, versions.flatMap(valuesOf));

/** The same, and those of the parts of each value. */
export function partDigests(key: KeyedHash, versions: readonly unknown[]): Promise<ReadonlySet<string>> {
  const values = versions.flatMap(valuesOf);
  const parts = values.flatMap((value) => value.split(SEPARATORS)).filter(({ length }) => length >= PART_LENGTH_MIN);
  return digestsOf(key, [...values, ...parts]);
}
