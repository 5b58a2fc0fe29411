import { nowhere } from '@coffer/core-router';
import type { Located, Namespaces } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';

/** Namespaces as the front of a node sees them. A sealed node knows none: what it answers, it answers for all. */
export class NodeNamespaces implements Namespaces {
  readonly #unsealed: () => Namespaces | undefined;

  constructor(unsealed: () => Namespaces | undefined) {
    this.#unsealed = unsealed;
  }

  /** Never fails: where the store does, the request finds it out again, and is told what it is. */
  async resolve(header: string, path: string): Promise<Located> {
    try {
      return (await this.#unsealed()?.resolve(header, path)) ?? { namespace: ROOT_NAMESPACE, path };
    } catch {
      return { namespace: nowhere(header), path };
    }
  }
}
