import { BoundedCache, byKeyLength } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { load, newPolicy } from './loaded-policy.ts';
import type { LoadedPolicy } from './loaded-policy.ts';
import { parsePolicy } from './parse-policy.ts';

const NAME = 'authorization_details';
const KEPT_MAX = 1000;

/** Rules that tokens of agents bring themselves, by their text. */
export class TokenRules {
  readonly #known = new BoundedCache<string, LoadedPolicy>(KEPT_MAX, byKeyLength(2048));

  /** @throws RequestError `permission-denied` for rules that cannot be read */
  in({ id }: NamespaceRef, text: string): LoadedPolicy {
    const key = JSON.stringify([id, text]);
    const known = this.#known.get(key);
    if (known) return known;
    try {
      parsePolicy(NAME, text);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      throw new RequestError('permission-denied', `${NAME}: ${error.message}`);
    }
    const loaded = load({ ...newPolicy(id, NAME), text });
    this.#known.set(key, loaded);
    return loaded;
  }
}
