import type { ReplicationSet } from '@coffer/replication';
import type { LostObject } from '@coffer/sdk';

/** The secondaries and activation tokens that the former primary revoked, and that the new one still accepts. */
export function revokedSites(
  former: ReplicationSet | undefined,
  current: ReplicationSet | undefined,
): readonly LostObject[] {
  if (!former || !current) return [];
  const tokens = former.activations.filter(({ isRevoked }) => isRevoked);
  const revoked = new Set([...(former.revoked ?? []), ...tokens.map(({ certificate }) => certificate)]);
  const accepted = [...current.sites, ...current.activations.filter(({ isRevoked }) => !isRevoked)];
  const ids = new Set(accepted.filter(({ certificate }) => revoked.has(certificate)).map(({ id }) => id));
  const remedy = 'Write this ID to sys/replication/dr/primary/revoke-secondary.';
  return [...ids].map((name) => ({ type: 'secondary', name, change: 'revoked', impact: 'access', remedy }));
}
