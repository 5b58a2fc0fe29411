import type { CoreV1Event } from '@kubernetes/client-node';
import { ApiException, CoreV1Api } from '@kubernetes/client-node';
import type { Clock, Log } from '@coffer/kernel';
import { explainedFailure } from '@coffer/kubernetes-api/cluster-access';
import type { Cluster, Kind, Stored } from './cluster.ts';
import type { Condition } from './conditions.ts';

const COMPONENT = 'coffer-operator';
const MESSAGE_LENGTH_MAX = 1000;

/** Tells what is new about a resource where people look: `kubectl describe`, `kubectl get events`. */
export class Events {
  readonly #cluster: Cluster;
  readonly #clock: Clock;
  readonly #log: Log;

  constructor(cluster: Cluster, clock: Clock, log: Log) {
    this.#cluster = cluster;
    this.#clock = clock;
    this.#log = log;
  }

  /** Never rejects: an event is worth less than the work that it tells of. */
  async tell(object: Stored<Kind>, changed: readonly Condition[]): Promise<void> {
    const api = this.#cluster.config.makeApiClient(CoreV1Api);
    for (const condition of changed) {
      const { namespace } = object.metadata;
      try {
        await api.createNamespacedEvent({ namespace, body: this.#eventOf(object, condition) });
      } catch (error) {
        const failure = error instanceof ApiException ? explainedFailure(error, this.#cluster.config) : error;
        this.#log.warn('failed to record a Kubernetes event', { reason: condition.reason, error: failure });
      }
    }
  }

  #eventOf({ apiVersion, kind, metadata }: Stored<Kind>, { status, reason, message }: Condition): CoreV1Event {
    const { namespace, name, uid } = metadata;
    const now = new Date(this.#clock.nowMs());
    return {
      metadata: { generateName: `${name}.`, namespace },
      involvedObject: { apiVersion, kind, namespace, name, uid },
      type: status === 'False' ? 'Warning' : 'Normal',
      reason,
      message: message.slice(0, MESSAGE_LENGTH_MAX),
      source: { component: COMPONENT },
      reportingComponent: COMPONENT,
      reportingInstance: COMPONENT,
      firstTimestamp: now,
      lastTimestamp: now,
      count: 1,
    };
  }
}
