import { hash } from 'node:crypto';
import type { TokenEntry } from '@coffer/core-api';

/** Before each policy, and before the namespace: so Vault names clients without an entity. */
const [POLICY, NAMESPACE] = ['\u007f', '\u0000'];

/** The client of a token, in counts and in audit logs: its entity, or all with the same policies as one. */
export function clientIdOf({ entityId, policies, namespace }: TokenEntry): string {
  if (entityId !== '') return entityId;
  return hash('sha256', `${[...policies].sort().join(POLICY)}${NAMESPACE}${namespace.id}`, 'base64');
}
