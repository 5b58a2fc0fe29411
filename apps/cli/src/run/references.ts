import { variableText } from '@coffer/secret-files';
import { CommandError } from '../command-error.ts';
import type { ReadSecret, SecretCache } from './secret-cache.ts';

/** `$${`, which is a literal `${`; `${KEY}`; `${PATH#KEY}`. */
const REFERENCE = /\$\$\{|\$\{(?:([\w.-]+)|([^{}#\n/]*\/[^{}#\n]+)#([^{}\n]+))\}/g;
const DEPTH_MAX = 32;
/** A few values that each repeat the one before would otherwise fill the memory. */
const LENGTH_MAX = 1024 * 1024;

type Secret = Pick<ReadSecret, 'path' | 'values' | 'isKv'>;

/** The paths that a text refers to. */
export const referencedPaths = (text: string): readonly string[] =>
  [...text.matchAll(REFERENCE)].flatMap(([, , path]) => path ?? []);

/**
 * Replaces the references in a text.
 *
 * @param owner names the text in an error
 * @param lookUp gets no path for `${KEY}`
 * @throws CommandError
 */
export async function expand(
  text: string,
  owner: string,
  lookUp: (path: string | undefined, key: string) => Promise<string>,
): Promise<string> {
  let [result, copied] = ['', 0];
  for (const { 0: whole, 1: ownKey, 2: path, 3: key = ownKey, index } of text.matchAll(REFERENCE)) {
    try {
      result += text.slice(copied, index) + (key === undefined ? '${' : await lookUp(path, key));
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      throw new CommandError(`${owner} refers to ${whole}:\n${error.message}`, error.code, error.denied);
    }
    copied = index + whole.length;
    if (result.length > LENGTH_MAX) throw new CommandError(`${owner} exceeds 1 MiB with its references resolved`);
  }
  return result + text.slice(copied);
}

/** @throws CommandError if there is no such key */
export function storedValue({ path, values }: Secret, key: string): string {
  const value = values.get(key);
  if (value === undefined) throw new CommandError(`${path} has no key ${JSON.stringify(key)}`);
  return variableText(value);
}

/** @returns a function like `storedValue` that resolves the references in KV secrets, and remembers its results */
export function referenceResolver(secrets: Pick<SecretCache, 'get'>): (secret: Secret, key: string) => Promise<string> {
  const resolved = new Map<string, string>();
  const resolve = async (secret: Secret, key: string, chain: readonly string[]): Promise<string> => {
    const text = storedValue(secret, key);
    // A generated password may look like a reference, and a replacement could break JSON.
    if (!secret.isKv || typeof secret.values.get(key) !== 'string') return text;
    const name = `the key ${JSON.stringify(key)} of ${secret.path}`;
    if (chain.includes(name)) throw new CommandError('these references form a cycle');
    if (chain.length > DEPTH_MAX) throw new CommandError(`references are nested more than ${String(DEPTH_MAX)} deep`);
    const value =
      resolved.get(name) ??
      (await expand(text, name, async (path, target) =>
        resolve(path === undefined ? secret : await secrets.get(path, false), target, [...chain, name]),
      ));
    resolved.set(name, value);
    return value;
  };
  return (secret, key) => resolve(secret, key, []);
}
