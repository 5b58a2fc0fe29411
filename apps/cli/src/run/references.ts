import { REFERENCE, variableText } from '@coffer/secret-files';
import { CommandError } from '../command-error.ts';
import type { VariableSources } from './run-options.ts';
import type { ReadSecret, SecretCache } from './secret-cache.ts';

const DEPTH_MAX = 32;
/** A few values that each repeat the one before would otherwise fill the memory. */
const LENGTH_MAX = 1024 * 1024;

/** The value of a key that the token may list but not read is undefined. */
export type Secret = Pick<ReadSecret, 'path' | 'values' | 'isKv'>;

export interface Resolver {
  /** For each variable, the secret that gives its final value. */
  readonly owners: ReadonlyMap<string, Secret>;
  /** @throws CommandError */
  readonly resolve: (secret: Secret, key: string) => Promise<string>;
}

/**
 * Replaces the references in a text.
 *
 * @param owner names the text in an error
 * @param lookUp gets no path for `${KEY}`
 * @throws CommandError
 */
async function expand(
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
function storedValue({ path, values }: Secret, key: string): string {
  const value = values.get(key);
  if (value === undefined && values.has(key)) throw new CommandError(`you may not read ${path}`);
  if (value === undefined) throw new CommandError(`${path} has no key ${JSON.stringify(key)}`);
  return variableText(value);
}

/** Whether a text has `${A:-default}` or `$NAME`. A password's `$` is seldom followed by such a name. */
const hasShellSyntax = (text: string, names: ReadonlyMap<string, unknown>): boolean =>
  /(?<!\$)\$(\{\w+(:[-=?+]|[=?+])|[A-Z][A-Z_]{2,}\b)/.test(text) ||
  [...text.matchAll(/\$(\w+)/g)].some(([, name = '']) => names.has(name));

/** Resolves the references in an environment, and remembers the results. @param members later ones override earlier */
export function environmentResolver(
  members: readonly Secret[],
  options: Pick<VariableSources, 'variables' | 'resolvesReferences' | 'referenceScope'>,
  secrets: Pick<SecretCache, 'get'>,
  warn: (text: string) => void,
): Resolver {
  const variables: Secret = { path: '-set or the project file', values: new Map(options.variables), isKv: true };
  const ownersIn = (all: readonly Secret[]): ReadonlyMap<string, Secret> =>
    new Map(all.flatMap((secret) => [...secret.values.keys()].map((key) => [key, secret] as const)));
  const ofPaths = ownersIn(members);
  const owners = ownersIn([...members, variables]);
  const nameOf = (secret: Secret, key: string): string =>
    secret === variables ? `the variable ${JSON.stringify(key)}` : `the key ${JSON.stringify(key)} of ${secret.path}`;

  const sourceOf = (secret: Secret, key: string, target: string): Secret => {
    const isVariable = secret === variables;
    if (!isVariable && !members.some(({ path }) => path === secret.path)) return secret;
    const nearest = isVariable ? ofPaths.get(target) : secret.values.has(target) ? secret : undefined;
    // `-set='URL=${URL}?ssl'` extends the value of the paths.
    const final = target === key ? nearest : owners.get(target);
    if (!final && isVariable) throw new CommandError(`none of the paths has the key ${JSON.stringify(target)}`);
    if (!final || !nearest || options.referenceScope === 'environment') return final ?? secret;
    if (
      !options.referenceScope &&
      JSON.stringify(nearest.values.get(target)) !== JSON.stringify(final.values.get(target))
    )
      warn(
        `In ${nameOf(secret, key)}, \${${target}} comes from ${nearest.path}, although ${final.path} overrides it. ` +
          'For the final value, use -reference-scope=environment, or "reference_scope" in the project file.',
      );
    return nearest;
  };

  const resolved = new Map<string, string>();
  const resolve = async (secret: Secret, key: string, chain: readonly string[]): Promise<string> => {
    const text = storedValue(secret, key);
    if (!options.resolvesReferences && secret !== variables) return text;
    // A generated password may look like a reference, and a replacement could break JSON.
    if (!secret.isKv || typeof secret.values.get(key) !== 'string') return text;
    const name = nameOf(secret, key);
    if (chain.includes(name)) throw new CommandError('these references form a cycle');
    if (chain.length > DEPTH_MAX) throw new CommandError(`references are nested more than ${String(DEPTH_MAX)} deep`);
    if (!resolved.has(name) && hasShellSyntax(text, owners))
      warn(`In ${name}, $NAME or \${NAME:-default} stays as written. Only \${KEY} and \${PATH#KEY} are references.`);
    const value =
      resolved.get(name) ??
      (await expand(text, name, async (path, target) =>
        resolve(path === undefined ? sourceOf(secret, key, target) : await secrets.get(path, false), target, [
          ...chain,
          name,
        ]),
      ));
    resolved.set(name, value);
    return value;
  };
  return { owners, resolve: (secret, key) => resolve(secret, key, []) };
}
