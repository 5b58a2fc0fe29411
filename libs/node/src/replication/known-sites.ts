import { hash } from 'node:crypto';
import type { Sites } from '@coffer/core-api';
import { enabledSite, unfencedPrimaries } from '@coffer/replication';
import type { NodeReplication } from './node-replication.ts';

/** The sites as the core sees them. @param clusterId of this node's Raft cluster */
export function knownSites(clusterId: () => string | undefined, replication: NodeReplication | undefined): Sites {
  const ownName = (): string | undefined => replication && enabledSite(replication.records)?.id;
  return {
    own: () => ({ id: clusterId() ?? '', name: ownName() }),
    isPassive: () => replication?.mode === 'secondary' && !replication.gate?.performance,
    others: () => {
      const own = ownName();
      if (own === undefined) return [];
      const unfenced = replication ? unfencedPrimaries(replication.records) : [];
      return (replication?.records.set?.sites ?? [])
        .filter(({ id }) => id !== own)
        .map((site) => ({
          id: site.clusterId,
          name: site.id,
          enrollment: hash('sha256', site.certificate, 'hex').slice(0, 16),
          isServing: site.performance !== undefined,
          isUnfenced: unfenced.includes(site.id),
          pulledMs: replication?.leader?.shipper.acknowledgements.of(site.id)?.heardMs,
        }));
    },
    confirmRevocations: async () => (await replication?.gate?.confirmServingSites?.('revocation')) ?? [],
  };
}
