import { CoreV1Api } from '@kubernetes/client-node';
import type { KubeConfig } from '@kubernetes/client-node';
import { endedBy, explainedFailure } from '@coffer/kubernetes-api/cluster-access';
import { AccessFailure } from './access-failure.ts';
import type { Workload } from './workload-login.ts';

const ASK_MS_MAX = 10_000;
/** A login needs it for a moment; the API server makes none for less than ten minutes. */
const LIFE_SECONDS = 900;

/** Makes tokens of service accounts. It needs `create` on `serviceaccounts/token`. */
export class AccountTokens {
  readonly #config: KubeConfig | undefined;

  /** @param config undefined where there is no API server to ask */
  constructor(config: KubeConfig | undefined) {
    this.#config = config;
  }

  /**
   * @param audience '' for that of the API server
   * @throws AccessFailure
   */
  async make({ namespace, serviceAccount, pod }: Workload, audience: string): Promise<string> {
    const account = `service account ${namespace}/${serviceAccount}`;
    if (!this.#config)
      throw new AccessFailure(
        'unavailable',
        `cannot request a token for ${account}: no Kubernetes API server is configured`,
      );
    const spec = {
      audiences: audience === '' ? [] : [audience],
      expirationSeconds: LIFE_SECONDS,
      ...(pod && { boundObjectRef: { kind: 'Pod', apiVersion: 'v1', ...pod } }),
    };
    try {
      const answer = await this.#config.makeApiClient(CoreV1Api).createNamespacedServiceAccountToken(
        { name: serviceAccount, namespace, body: { spec } },
        endedBy(() => AbortSignal.timeout(ASK_MS_MAX)),
      );
      return answer.status?.token ?? '';
    } catch (error) {
      throw new AccessFailure(
        'unavailable',
        `failed to request a token for ${account}: ${explainedFailure(error, this.#config).message}`,
      );
    }
  }
}
