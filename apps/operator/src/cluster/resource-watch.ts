import { KubernetesObjectApi, ListWatch, Watch } from '@kubernetes/client-node';
import type { KubernetesObject } from '@kubernetes/client-node';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { explainedFailure, refusalCode } from '@coffer/kubernetes-api/cluster-access';
import type { Cluster, OwnKind, Place } from './cluster.ts';
import { Generations } from './generations.ts';

const AGAIN_MS = 5000;

/** Tells of each resource of a kind that is there, and of each change, for as long as the API server can be asked. */
export class ResourceWatch {
  readonly #clock: Clock;
  readonly #list: ListWatch<KubernetesObject>;
  #cancel: CancelTimer = () => undefined;
  #isEnding = false;

  /** @param namespace '' for all */
  constructor(
    cluster: Cluster,
    { apiVersion, kind, plural }: OwnKind,
    namespace: string,
    onChange: (place: Place) => void,
    clock: Clock,
    log: Log,
  ) {
    this.#clock = clock;
    const { config } = cluster;
    const path = `/apis/${apiVersion}/${namespace === '' ? '' : `namespaces/${namespace}/`}${plural}`;
    const objects = KubernetesObjectApi.makeApiClient(config);
    const list = () => objects.list(apiVersion, kind, namespace || undefined);
    this.#list = new ListWatch(path, new Watch(config), list, false);
    const generations = new Generations();
    const tell = ({ metadata }: KubernetesObject): void =>
      onChange({ namespace: metadata?.namespace ?? '', name: metadata?.name ?? '' });
    for (const verb of ['add', 'update'] as const)
      this.#list.on(verb, (resource) => {
        if (generations.isNew(resource)) tell(resource);
      });
    this.#list.on('delete', (resource) => {
      generations.forget(resource);
      tell(resource);
    });
    this.#list.on('error', (error: unknown) => {
      if (this.#isEnding) return;
      const isUnknown = refusalCode(error) === 404;
      const failure = isUnknown ? new Error('apply deploy/operator/crds.yaml') : explainedFailure(error, config);
      log.warn('failed to watch resources; retrying', { kind, error: failure });
      this.#again();
    });
  }

  start(): Promise<void> {
    return this.#list.start();
  }

  async stop(): Promise<void> {
    this.#isEnding = true;
    this.#cancel();
    await this.#list.stop();
  }

  #again(): void {
    this.#cancel();
    this.#cancel = this.#clock.after(AGAIN_MS, () => void this.#list.start());
  }
}
