import type { ReplicationSet } from '@coffer/replication';
import type { LostObject } from '@coffer/sdk';

/** The secondaries and activation tokens that the former primary revoked, and that the new one still accepts. */
export function revokedSites(
  replaced: ReplicationSet | undefined,
  surviving: ReplicationSet | undefined,
): readonly LostObject[] {
  if (!replaced || !surviving) return [];
  const tokens = replaced.activations.filter(({ isRevoked }) => isRevoked);
  const revoked = new Set([...(replaced.revoked ?? []), ...tokens.map(({ certificate }) => certificate)]);
  const accepted = [...surviving.sites, ...surviving.activations.filter(({ isRevoked }) => !isRevoked)];
  const ids = new Set(accepted.filter(({ certificate }) => revoked.has(certificate)).map(({ id }) => id));
  const remedy = 'Write this ID to sys/replication/dr/primary/revoke-secondary.';
  return [...ids].map((name) => ({ type: 'secondary', name, change: 'revoked', impact: 'access', remedy }));
}
