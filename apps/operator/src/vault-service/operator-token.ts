import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import type { Place } from '../cluster/cluster.ts';
import type { ClusterKeys } from './keys.ts';
import { namesOf } from './names.ts';

const POLICY = 'coffer-operator';
/** After so long without the operator somebody else has to care. */
const PERIOD_SECONDS = 32 * 86_400;

/** What the operator does in a cluster, and no more. */
const POLICY_TEXT = `
path "auth/token/lookup-self" { capabilities = ["read"] }
path "auth/token/renew-self" { capabilities = ["update"] }
path "sys/step-down" { capabilities = ["update", "sudo"] }
path "sys/storage/raft/demote" { capabilities = ["update", "sudo"] }
path "sys/storage/raft/remove-peer" { capabilities = ["update", "sudo"] }
path "sys/storage/raft/configuration" { capabilities = ["read", "sudo"] }
path "sys/storage/raft/autopilot/state" { capabilities = ["read", "sudo"] }
path "sys/storage/raft/snapshot-auto/config/operator" { capabilities = ["create", "read", "update", "delete", "sudo"] }
path "sys/storage/raft/snapshot-auto/status/operator" { capabilities = ["read", "sudo"] }
`;

/**
 * The operator's own token, renewed in time; made by the root token where there is none.
 *
 * @returns undefined where neither is good: both are of another time after a restore
 * @throws ApiError, ConnectionError, ClusterFailure
 */
export async function operatorToken(place: Place, active: ApiClient, keys: ClusterKeys): Promise<string | undefined> {
  const names = namesOf(place);
  const kept = await keys.read(place, names.operatorToken, 'token');
  if (kept && (await isGood(active, kept))) return kept;
  const root = await keys.read(place, names.initialKeys, 'root-token');
  const token = root && (await makeToken(active, root));
  if (token) await keys.keep(place, names.operatorToken, { token });
  return token;
}

async function makeToken(active: ApiClient, root: string): Promise<string | undefined> {
  const wish = { policies: [POLICY], period: `${String(PERIOD_SECONDS)}s`, display_name: 'operator' };
  try {
    await active.send({
      method: 'PUT',
      path: `sys/policies/acl/${POLICY}`,
      body: { policy: POLICY_TEXT },
      token: root,
    });
    const answer = await active.send({ method: 'POST', path: 'auth/token/create-orphan', body: wish, token: root });
    return answer?.auth?.client_token;
  } catch (error) {
    if (isDenied(error)) return undefined;
    throw error;
  }
}

const isDenied = (error: unknown): boolean => error instanceof ApiError && error.status === 403;

/** Renews a token whose time is half over. @returns false where it has ended */
async function isGood(active: ApiClient, token: string): Promise<boolean> {
  try {
    const answer = await active.send({ method: 'GET', path: 'auth/token/lookup-self', token });
    if (Number(answer?.data?.ttl) < PERIOD_SECONDS / 2)
      await active.send({ method: 'PUT', path: 'auth/token/renew-self', body: {}, token });
    return true;
  } catch (error) {
    if (isDenied(error)) return false;
    throw error;
  }
}
