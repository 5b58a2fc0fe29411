import type { KubernetesObject } from '@kubernetes/client-node';

/**
 * Tells changes of a resource from those of its status. The operator writes that itself: a server that answers with
 * other words each time would have it ask again and again, without a pause.
 */
export class Generations {
  /** By the identities of resources. */
  readonly #seen = new Map<string | undefined, number | undefined>();

  isNew({ metadata: { uid, generation } = {} }: KubernetesObject): boolean {
    const isKnown = this.#seen.has(uid) && this.#seen.get(uid) === generation;
    this.#seen.set(uid, generation);
    return !isKnown;
  }

  forget({ metadata }: KubernetesObject): void {
    this.#seen.delete(metadata?.uid);
  }
}
