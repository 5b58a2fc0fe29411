import { setTimeout as pause } from 'node:timers/promises';
import type { ApiClient } from '@coffer/api-client';
import type { Log } from '@coffer/kernel';
import type { Place } from '../cluster/cluster.ts';
import type { ClusterKeys } from './keys.ts';
import { namesOf } from './names.ts';

const INIT_MS_MAX = 60_000;
const ATTEMPTS = 30;
const PAUSE_MS = 2000;

/** Makes a new cluster, by one of its nodes, and keeps its recovery keys and root token in a Secret. */
export async function initialise(place: Place, node: ApiClient, keys: ClusterKeys, log: Log): Promise<void> {
  const { initialKeys } = namesOf(place);
  await keys.prepare(place, initialKeys);
  const body = { recovery_shares: 5, recovery_threshold: 3 };
  const answer = await node.send({ method: 'PUT', path: 'sys/init', body, timeoutMsMin: INIT_MS_MAX });
  const { root_token: rootToken, recovery_keys_base64: recoveryKeys } = answer ?? {};
  const texts = { 'root-token': String(rootToken), 'recovery-keys': JSON.stringify(recoveryKeys) };
  // The keys are given out once.
  for (let attempt = 1; ; attempt++) {
    try {
      await keys.keep(place, initialKeys, texts);
      log.info('initialized a cluster', { ...place, secret: initialKeys });
      return;
    } catch (error) {
      if (attempt === ATTEMPTS) throw error;
      log.warn('failed to store the recovery keys and root token; retrying', { ...place, error });
      await pause(PAUSE_MS);
    }
  }
}
