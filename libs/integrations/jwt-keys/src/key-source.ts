import { isDearKey } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { VerificationKey } from './verification-key.ts';

/** Where the keys of an issuer come from. */
export interface KeySource {
  /** @throws RequestError `outside-failed` where none are known and the issuer does not tell them */
  keys(): MaybePromise<readonly VerificationKey[]>;
  /**
   * Asked where none of the known keys has signed a token: the issuer may have newer ones.
   *
   * @returns undefined where there are none, or where the issuer was asked a moment ago
   */
  newerKeys(): MaybePromise<readonly VerificationKey[] | undefined>;
}

/** Keys that an operator wrote down. Dear ones sign for nobody: strangers would have them computed with. */
export function fixedKeys(written: readonly VerificationKey[]): KeySource {
  const keys = written.filter(({ key }) => !isDearKey(key));
  return { keys: () => keys, newerKeys: () => undefined };
}

type Keys = readonly VerificationKey[];

/** Several sources as one. Where one of them is away, the others serve on. */
export function joinedKeys(sources: readonly KeySource[]): KeySource {
  const [only, ...others] = sources;
  if (only && others.length === 0) return only;
  /** The same list as long as its parts are: what was verified by a list is remembered with it. */
  let joined: { readonly parts: readonly Keys[]; readonly keys: Keys } | undefined;
  return {
    async keys() {
      const answers = await Promise.allSettled(sources.map(async (source) => source.keys()));
      const known = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
      const failure = answers.find((answer) => answer.status === 'rejected');
      if (known.length === 0 && failure) throw failure.reason;
      if (joined?.parts.length !== known.length || known.some((part, at) => part !== joined?.parts[at]))
        joined = { parts: known, keys: known.flat() };
      return joined.keys;
    },
    async newerKeys() {
      const answers = await Promise.all(sources.map(async (source) => source.newerKeys()));
      return answers.flatMap((keys) => keys ?? []);
    },
  };
}
