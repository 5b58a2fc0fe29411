import { CoreV1Api } from '@kubernetes/client-node';
import type { KubeConfig, V1Secret } from '@kubernetes/client-node';
import type { Log, Random } from '@coffer/kernel';
import { endedBy, explainedFailure, refusalCode } from '@coffer/kubernetes-api/cluster-access';

const ASK_MS_MAX = 10_000;
const KEY_BYTES = 32;
const MEMBER = 'key';

/**
 * The key by which versions of secrets are made, the same on all nodes of a cluster: it lies in a Secret, which the
 * first to need it makes.
 */
export class VersionKey {
  readonly #place: { readonly config: KubeConfig; readonly namespace: string; readonly name: string } | undefined;
  readonly #random: Random;
  readonly #log: Log;
  #key: Buffer | undefined;

  /** @param place undefined where there is no cluster: then secrets have no versions */
  constructor(
    place: { readonly config: KubeConfig; readonly namespace: string; readonly name: string } | undefined,
    random: Random,
    log: Log,
  ) {
    this.#place = place;
    this.#random = random;
    this.#log = log;
  }

  /** @returns undefined where there is none now; the secrets are worth more than their versions */
  async get(): Promise<Buffer | undefined> {
    if (this.#key || !this.#place) return this.#key;
    const { config, namespace, name } = this.#place;
    const api = config.makeApiClient(CoreV1Api);
    const options = endedBy(() => AbortSignal.timeout(ASK_MS_MAX));
    const read = (): Promise<V1Secret> => api.readNamespacedSecret({ namespace, name }, options);
    try {
      const secret = await read().catch(async (error: unknown) => {
        if (refusalCode(error) !== 404) throw error;
        const data = { [MEMBER]: Buffer.from(this.#random.bytes(KEY_BYTES)).toString('base64') };
        const body = { metadata: { name }, immutable: true, data };
        return api.createNamespacedSecret({ namespace, body }, options).catch((failure: unknown) => {
          // Another node was first.
          if (refusalCode(failure) !== 409) throw failure;
          return read();
        });
      });
      const key = Buffer.from(secret.data?.[MEMBER] ?? '', 'base64');
      if (key.length < KEY_BYTES) throw new Error(`Secret ${namespace}/${name} has no key: delete it`);
      this.#key = key;
    } catch (error) {
      const failure =
        refusalCode(error) === undefined && error instanceof Error ? error : explainedFailure(error, config);
      this.#log.warn('failed to load the HMAC key: mounted secrets have no versions', { error: failure });
    }
    return this.#key;
  }
}
