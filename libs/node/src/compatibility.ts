import type { NodeParts } from './node-parts.ts';

/** Whether a node behaves as 0.3 did, and why. */
export interface CompatibilityState {
  readonly enabled: boolean;
  /** For operators: `operator upgrade check` prints it. */
  readonly reason: string;
}

/** The only source of a node's compatibility state. Requests call the result often, so it must be cheap. */
export function compatibilityProvider({ compatibility }: Pick<NodeParts, 'compatibility'>): () => CompatibilityState {
  const state = {
    enabled: compatibility === '0.3',
    reason: compatibility ? `compatibility is set to "${compatibility}"` : 'compatibility is not set',
  };
  return () => state;
}
