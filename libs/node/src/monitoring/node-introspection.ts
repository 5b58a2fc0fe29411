import type { CacheFigures } from '@coffer/barrier';
import type { FailingTask } from '@coffer/core-api';
import { readingsOfParts } from '@coffer/core-parts';
import type { Introspection } from '@coffer/core-system';
import { RequestHistory, gauge, historyJson, metricsJson, prometheusText } from '@coffer/metrics';
import type { Figures, Reading } from '@coffer/metrics';
import type { NamespaceRef } from '@coffer/sdk';
import { describeInFlight } from './in-flight.ts';
import { nodeReadings } from './node-readings.ts';
import type { NodeParts } from '../node-parts.ts';
import { processReadings } from './process-readings.ts';
import { replicationReadings } from '../replication/replication-readings.ts';
import type { ServiceLifecycle } from '../service-lifecycle.ts';
import type { NodeSnapshots } from '../snapshots/cluster-snapshots.ts';
import { expiryReadings } from './expiry-readings.ts';
import { HOLDINGS, LEASES, USAGE, UsageSurvey } from './usage-survey.ts';

/** What a node tells operators, and the services that gather metrics. */
export class NodeIntrospection implements Introspection {
  /** The server starts it, and records each response in it. */
  readonly history: RequestHistory;
  readonly #parts: NodeParts;
  readonly #life: ServiceLifecycle;
  readonly #snapshots: NodeSnapshots | undefined;
  readonly #barrier: { readonly cacheFigures: CacheFigures };
  readonly #sources: readonly { readings(): readonly Reading[] }[];
  readonly #surveys: readonly UsageSurvey[];

  constructor(
    parts: NodeParts,
    life: ServiceLifecycle,
    snapshots: NodeSnapshots | undefined,
    barrier: { readonly cacheFigures: CacheFigures },
    sources: readonly { readings(): readonly Reading[] }[],
  ) {
    this.#parts = parts;
    this.#life = life;
    this.#snapshots = snapshots;
    this.#barrier = barrier;
    this.#sources = sources;
    const leading = (): typeof life.current => (life.ha().role === 'active' ? life.current : undefined);
    const log = parts.log.named('core').named('usage');
    this.#surveys = [USAGE, HOLDINGS].map((kind) => new UsageSurvey(kind, leading, parts.clock, log));
    // Standbys count too, so that each node's history is complete.
    const leases = new UsageSurvey(LEASES, () => life.current, parts.clock, log);
    this.history = new RequestHistory(parts.clock, () => leases.readings()[0]?.value);
  }

  sanitizedConfig(): Readonly<Record<string, unknown>> {
    return this.#parts.sanitizedConfig;
  }

  requestsInFlight(): Readonly<Record<string, unknown>> {
    return describeInFlight(this.#parts.inFlight);
  }

  failingTasks(namespace: NamespaceRef): readonly FailingTask[] {
    return this.#life.current?.mounts.failingTasksIn(namespace) ?? [];
  }

  metrics(format: 'prometheus' | 'json' | 'history'): string {
    if (format === 'history') return historyJson(this.#parts.ha.self.nodeId, this.history.samples());
    const figures = this.figures();
    return format === 'json' ? metricsJson(figures, this.#parts.clock.nowMs()) : prometheusText(figures);
  }

  /** All that the node measures, sealed or not. */
  figures(): Figures {
    const { cluster, inFlight, clock, meter, clusterName, certificates } = this.#parts;
    const { current: services, replication } = this.#life;
    const own = nodeReadings({
      unsealed: services !== undefined,
      active: services !== undefined && this.#life.ha().role === 'active',
      replicationMode: replication?.mode,
      performanceMode: replication?.performanceMode,
      inFlight: inFlight.size,
      cache: this.#barrier.cacheFigures,
      audit: services?.audit.figures,
      subscriptions: services?.events.subscriptions ?? 0,
      webhooks: services?.events.webhooks.figures,
      snapshots: this.#snapshots?.schedules.figures,
      undecryptableRecords: this.#life.decryptionCheck?.status?.counts?.failed,
    });
    const readings = [
      ...own,
      ...readingsOfParts(services),
      gauge('core.clock_hold.remaining_seconds', this.#life.clockHold.remainingSeconds),
      ...this.#sources.flatMap((source) => source.readings()),
      ...(replication ? replicationReadings(replication) : []),
      ...processReadings(clock.nowMs()),
      ...(cluster?.readings?.() ?? []),
      ...(certificates?.() ?? []),
      ...(services ? expiryReadings(services) : []),
      ...this.#surveys.flatMap((survey) => survey.readings()),
    ];
    return meter.figures(readings, this.#life.info?.name ?? clusterName ?? '');
  }
}
