import { ANSWER_BYTES_MAX, ApiClient, ConnectionError } from '@coffer/api-client';
import type { ClientSettings } from '@coffer/api-client';
import { DIRECT } from '@coffer/outbound';
import type { V1Pod } from '@kubernetes/client-node';
import type { Stored } from '../cluster/cluster.ts';
import { API_PORT } from './names.ts';
import type { ServerTls } from './tls.ts';

export type MemberState =
  'active' | 'standby' | 'secondary' | 'unhealthy' | 'sealed' | 'uninitialized' | 'removed' | 'silent';

/** A pod of a cluster, and how the node in it is. */
export interface Member {
  readonly pod: Stored<V1Pod>;
  readonly name: string;
  readonly state: MemberState;
  /** As Kubernetes sees it. */
  readonly isReady: boolean;
  /** Somebody has it removed already. */
  readonly isEnding: boolean;
  /** No container of it has started: it waits for an image, a machine or a volume. */
  readonly isPending: boolean;
  /** Asks this very node. */
  readonly client: ApiClient;
}

const ASK_MS_MAX = 5000;
/** Answers of `sys/health`, by their status. */
const STATES: Readonly<Record<number, MemberState>> = {
  200: 'active',
  429: 'standby',
  472: 'secondary',
  473: 'standby',
  474: 'unhealthy',
  501: 'uninitialized',
  503: 'sealed',
  530: 'removed',
};

/** Asks all nodes at once. Never rejects for one that does not answer. */
export const lookAt = (pods: readonly Stored<V1Pod>[], tls: ServerTls | undefined): Promise<readonly Member[]> =>
  Promise.all(
    pods.map(async (pod): Promise<Member> => {
      const { podIP = '', conditions = [] } = pod.status ?? {};
      const client = new ApiClient(settingsOf(podIP, tls));
      return {
        pod,
        name: pod.metadata.name,
        state: podIP === '' ? 'silent' : await stateOf(client),
        isReady: conditions.some(({ type, status }) => type === 'Ready' && status === 'True'),
        isEnding: pod.metadata.deletionTimestamp !== undefined,
        isPending: pod.status?.phase === 'Pending',
        client,
      };
    }),
  );

async function stateOf(client: ApiClient): Promise<MemberState> {
  try {
    const { status } = await client.sendRaw({ method: 'GET', path: 'sys/health' });
    return STATES[status] ?? 'silent';
  } catch (error) {
    if (error instanceof ConnectionError) return 'silent';
    throw error;
  }
}

const settingsOf = (podIp: string, tls: ServerTls | undefined): ClientSettings => ({
  address: `${tls ? 'https' : 'http'}://${podIp.includes(':') ? `[${podIp}]` : podIp}:${String(API_PORT)}`,
  ...(tls?.caPem && { caCertPem: tls.caPem }),
  tlsServerName: tls?.serverName,
  proxy: DIRECT,
  skipVerify: false,
  timeoutMs: ASK_MS_MAX,
  answerBytesMax: ANSWER_BYTES_MAX,
  retriesMax: 0,
  // What is asked of one node is not meant for another.
  disableRedirects: true,
});
