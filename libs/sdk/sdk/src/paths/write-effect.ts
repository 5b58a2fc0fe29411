/**
 * What a write means for access, and so whether its response waits for a disaster recovery secondary.
 *
 * - `withdrawal`: it can withdraw access, as a change of a role does. It waits, and takes effect even if no secondary
 *   confirms it. The default, except for logins.
 * - `revocation`: a withdrawal that grants nothing and returns no stored secret. Implies `whileLocked`.
 * - `irreversible`: it rotates or consumes a credential. It waits, and strict replication rejects it beforehand while
 *   no secondary is connected.
 * - `ordinary`: it withdraws nothing, and waits only with `wait=all`.
 * - `site`: it operates this cluster or its replication, and never waits.
 */
export type WriteEffect = 'withdrawal' | 'revocation' | 'irreversible' | 'ordinary' | 'site';

/** Declares the effect of all these paths that declare none themselves. */
export function withEffect<P extends { readonly pattern: string; readonly effect?: WriteEffect }>(
  effect: WriteEffect,
  paths: readonly P[],
): readonly P[] {
  return paths.map((path) => ({ ...path, effect: path.effect ?? effect }));
}
