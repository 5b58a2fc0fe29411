import { Inject, Injectable } from '@nestjs/common';
import type { OnApplicationBootstrap, OnApplicationShutdown, OnModuleInit } from '@nestjs/common';
import { prefixOf } from '@coffer/core-router';
import type { AnsweredRequest, RequestObserver } from '@coffer/core-pipeline';
import { statusLabels } from '@coffer/gateway';
import type { Log } from '@coffer/kernel';
import { Metrics } from '@coffer/metrics';
import type { RequestHistory } from '@coffer/metrics';
import { CofferNode, timeLeads, watchGarbage } from '@coffer/node';
import { ERRORS } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import { LOG } from '../logging/logging.module.ts';
import { RUNTIME } from '../settings/runtime.ts';
import type { ServerRuntime } from '../settings/runtime.ts';
import { SETTINGS } from '../settings/settings.ts';
import type { ServerSettings } from '../settings/settings.ts';
import { STORE } from '../storage/store.ts';
import type { Store } from '../storage/store.ts';
import type { OpenTelemetry } from './otlp/open-telemetry.ts';
import { StallMonitor } from './stall-monitor.ts';
import { StatsdSender } from './statsd-sender.ts';

/** Times requests, and sends what is measured to the collectors that are configured. */
@Injectable()
export class Telemetry implements RequestObserver, OnModuleInit, OnApplicationBootstrap, OnApplicationShutdown {
  readonly #metrics: Metrics;
  readonly #history: RequestHistory;
  readonly #stalls: StallMonitor;
  readonly #ends: (() => void)[];
  readonly #startOtlp: () => Promise<OpenTelemetry | undefined>;
  #otlp: OpenTelemetry | undefined;

  constructor(
    @Inject(SETTINGS) { receivers, apiAddress }: ServerSettings,
    @Inject(RUNTIME) { clock }: ServerRuntime,
    @Inject(LOG) log: Log,
    @Inject(CofferNode) node: CofferNode,
    @Inject(Metrics) metrics: Metrics,
    @Inject(STORE) { ha }: Store,
  ) {
    this.#metrics = metrics;
    this.#history = node.introspection.history;
    for (const status of new Set([200, 204, ...Object.values(ERRORS).map(({ status }) => status)]))
      metrics.begin('core.response_status_code', statusLabels(status));
    this.#stalls = new StallMonitor(clock, metrics, log);
    this.#ends = [
      () => this.#stalls.stop(),
      watchGarbage(metrics),
      timeLeads(ha, clock, metrics),
      this.#history.start(),
      () => metrics.close(),
    ];
    const figures = (): ReturnType<typeof node.introspection.figures> => node.introspection.figures();
    const own = log.named('telemetry');
    for (const receiver of receivers?.statsd ?? []) {
      const sender = new StatsdSender(receiver, metrics, figures, clock, own);
      this.#ends.push(() => sender.close());
    }
    this.#startOtlp = async () => {
      if (!receivers?.otlp) return undefined;
      const { startOpenTelemetry } = await import('./otlp/open-telemetry.ts');
      const attributes = { 'service.name': 'coffer', 'service.instance.id': apiAddress };
      return startOpenTelemetry(receivers.otlp, attributes, figures, own);
    };
  }

  async onModuleInit(): Promise<void> {
    this.#otlp = await this.#startOtlp();
  }

  onApplicationBootstrap(): void {
    this.#stalls.start();
  }

  around<T>(request: Request, serve: () => Promise<T>): Promise<T> {
    return this.#otlp?.spans?.around(request, serve) ?? serve();
  }

  answered(answered: AnsweredRequest): void {
    const { isLogin, mount, operation, status, tookMs } = answered;
    // A healthy standby answers health checks with 429, which is no error.
    if (answered.request.path !== 'sys/health') this.#history.record(status, tookMs);
    this.#metrics.took(isLogin ? 'core.handle_login_request' : 'core.handle_request', tookMs);
    if (mount) {
      const path = mount.namespace.path + prefixOf(mount);
      this.#metrics.took('route.{operation}.{mount}', tookMs, { operation, mount: path });
      this.#stalls.served(answered, path);
    }
    this.#otlp?.spans?.answered(answered);
  }

  async onApplicationShutdown(): Promise<void> {
    await this.#otlp?.shutdown();
    for (const end of this.#ends) end();
  }
}
