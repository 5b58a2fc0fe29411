import { ConfigError, parseHclOrJson } from '@coffer/config';
import type { Place } from '../cluster/cluster.ts';
import { API_PORT, CLUSTER_PORT, namesOf } from './names.ts';
import { PlanError } from './plan.ts';
import type { Plan } from './plan.ts';
import type { ServerTls } from './tls.ts';

/** Where the container has what it is given. */
export const FOLDERS = {
  data: '/vault/data',
  config: '/vault/operator',
  own: '/vault/userconfig',
  seal: '/vault/seal',
  tls: '/vault/tls',
} as const;

/** Blocks that the operator writes: another one would contradict it. */
const RESERVED = ['storage', 'backend', 'ha_storage', 'listener'];

/**
 * The configuration of all nodes of a cluster, as JSON.
 *
 * @param userText what the resource adds by `configMapName`
 * @throws PlanError for a mistake in it
 */
export function serverConfig(place: Place, plan: Plan, tls: ServerTls | undefined, userText: string): string {
  const listener = {
    address: `[::]:${String(API_PORT)}`,
    cluster_address: `[::]:${String(CLUSTER_PORT)}`,
    ...(tls
      ? { tls_cert_file: `${FOLDERS.tls}/${tls.certMember}`, tls_key_file: `${FOLDERS.tls}/${tls.keyMember}` }
      : { tls_disable: true }),
  };
  const seal = { static: { current_key_id: '1', current_key: `file://${FOLDERS.seal}/key` } };
  return JSON.stringify(
    {
      ui: true,
      disable_mlock: true,
      listener: [{ tcp: listener }],
      storage: storageConfig(place, plan, tls),
      ...(hasOwnSeal(userText) ? {} : { seal }),
    },
    null,
    2,
  );
}

function storageConfig(place: Place, { storage }: Plan, tls: ServerTls | undefined): object {
  if (storage.kind === 'consul') {
    const { address, path, scheme } = storage;
    return { consul: { address, path, scheme } };
  }
  const join = {
    // The name stands for the addresses of all pods, each of which is asked.
    leader_api_addr: `${tls ? 'https' : 'http'}://${namesOf(place).internalService}:${String(API_PORT)}`,
    ...(tls && { leader_tls_servername: tls.serverName }),
    ...(tls?.caPem && { leader_ca_cert: tls.caPem }),
  };
  return { raft: { path: FOLDERS.data, retry_join: [join] } };
}

/** Whether the user brings a key service that unseals the nodes. @throws PlanError */
export function hasOwnSeal(userText: string): boolean {
  if (userText === '') return false;
  try {
    const keys = parseHclOrJson(userText, 'vault.hcl').items.map(({ key }) => key);
    const taken = keys.find((key) => RESERVED.includes(key));
    if (taken)
      throw new PlanError('ConfigRefused', `spec.configMapName: "${taken}" is managed by the operator: remove it`);
    return keys.includes('seal');
  } catch (error) {
    if (error instanceof ConfigError) throw new PlanError('ConfigRefused', `spec.configMapName: ${error.message}`);
    throw error;
  }
}
