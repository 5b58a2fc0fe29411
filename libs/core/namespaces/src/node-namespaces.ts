import { nowhere } from '@coffer/core-router';
import type { Located, Namespaces } from '@coffer/core-api';
import { isPromise } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';

/** Namespaces as the front of a node sees them. A sealed node knows none: what it answers, it answers for all. */
export class NodeNamespaces implements Namespaces {
  readonly #unsealed: () => Namespaces | undefined;

  constructor(unsealed: () => Namespaces | undefined) {
    this.#unsealed = unsealed;
  }

  /** Never fails: where the store does, the request finds it out again, and is told what it is. */
  resolve(header: string, path: string): MaybePromise<Located> {
    const unknown = (): Located => ({ namespace: nowhere(header), path });
    try {
      const located = this.#unsealed()?.resolve(header, path) ?? { namespace: ROOT_NAMESPACE, path };
      return isPromise(located) ? located.catch(unknown) : located;
    } catch {
      return unknown();
    }
  }
}
