import type { CredentialState, IssuedCredential } from '@coffer/sdk';
import type { NodeReplication } from './node-replication.ts';

const unlisted: CredentialState = {
  status: 'unknown',
  remedy: 'it is no longer on record: check known_secondaries, and whether a cluster used it to copy all data',
};
const USED = 'a cluster used it and has a copy of all data: unless that cluster is yours, replace every secret and key';

/** How incident response finds and revokes an activation token, or the secondary that has used it. */
export const issuedActivation = (replication: NodeReplication | undefined): IssuedCredential => ({
  type: 'activation-token',
  idField: 'id',
  isIdInRequest: true,
  ids: (_, after) => (after === undefined ? (replication?.records.set?.activations.map(({ id }) => id) ?? []) : []),
  unlisted,
  state({ nowMs }, id, expiresMs) {
    const { site, set } = replication?.records ?? {};
    // An operator may have used the same ID before or since: the expiry tells the tokens apart.
    const namesakes = set?.activations.filter((one) => one.id === id) ?? [];
    const activation = namesakes.findLast((one) => one.expiresMs === expiresMs);
    if (!activation) return unlisted;
    const { usedBy, isRevoked } = activation;
    if (usedBy === undefined) return { status: isRevoked || activation.expiresMs <= nowMs ? 'inactive' : 'active' };
    const isLinked = set?.sites.some((one) => one.id === id && one.clusterId === usedBy);
    const isCurrent = activation === namesakes.at(-1) && usedBy !== site?.clusterId;
    return { status: isLinked && isCurrent ? 'active' : 'inactive', remedy: USED };
  },
  revocation: (_, id) => ({ path: 'replication/dr/primary/revoke-secondary', data: { id } }),
});
