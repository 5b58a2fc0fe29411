import { hostname } from 'node:os';
import { Inject, Injectable } from '@nestjs/common';
import type { OnApplicationShutdown } from '@nestjs/common';
import { prefixOf } from '@coffer/core-api';
import type { AnsweredRequest, RequestObserver } from '@coffer/core-pipeline';
import { statusLabels } from '@coffer/gateway';
import { systemClock, systemRandom } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { Metrics } from '@coffer/metrics';
import { CofferNode, timeLeads, watchGarbage } from '@coffer/node';
import { VERSION } from '@coffer/node/version';
import { ERRORS } from '@coffer/sdk';
import { LOG } from '../logging/logging.module.ts';
import { SETTINGS } from '../settings/settings.ts';
import type { ServerSettings } from '../settings/settings.ts';
import { STORE } from '../storage/store.ts';
import type { Store } from '../storage/store.ts';
import { OtlpSender } from './otlp-sender.ts';
import { spanOf } from './request-span.ts';
import { StatsdSender } from './statsd-sender.ts';

/** Times requests, and sends what is measured to the collectors that are configured. */
@Injectable()
export class Telemetry implements RequestObserver, OnApplicationShutdown {
  readonly #metrics: Metrics;
  readonly #otlp: OtlpSender | undefined;
  readonly #ends: (() => void)[];

  constructor(
    @Inject(SETTINGS) { receivers, apiAddress }: ServerSettings,
    @Inject(LOG) log: Log,
    @Inject(CofferNode) node: CofferNode,
    @Inject(Metrics) metrics: Metrics,
    @Inject(STORE) { ha }: Store,
  ) {
    this.#metrics = metrics;
    for (const status of new Set([200, 204, ...Object.values(ERRORS).map(({ status }) => status)]))
      metrics.begin('core.response_status_code', statusLabels(status));
    this.#ends = [watchGarbage(metrics), timeLeads(ha, systemClock, metrics), () => metrics.close()];
    const figures = (): ReturnType<typeof node.introspection.figures> => node.introspection.figures();
    const own = log.named('telemetry');
    for (const receiver of receivers?.statsd ?? []) {
      const sender = new StatsdSender(receiver, metrics, figures, systemClock, own);
      this.#ends.push(() => sender.close());
    }
    if (!receivers?.otlp) return;
    const resource = (): Readonly<Record<string, string>> => ({
      'service.name': receivers.serviceName,
      'service.version': VERSION,
      'host.name': hostname(),
      'service.instance.id': apiAddress,
    });
    const sender = new OtlpSender(receivers.otlp, resource, figures, systemClock, own);
    this.#otlp = sender;
    this.#ends.push(() => sender.close());
  }

  answered(answered: AnsweredRequest): void {
    const { isLogin, mount, operation, tookMs } = answered;
    this.#metrics.took(isLogin ? 'core.handle_login_request' : 'core.handle_request', tookMs);
    if (mount) {
      const path = mount.namespace.path + prefixOf(mount);
      this.#metrics.took('route.{operation}.{mount}', tookMs, { operation, mount: path });
    }
    this.#otlp?.span(spanOf(answered, systemClock.nowMs(), systemRandom));
  }

  onApplicationShutdown(): void {
    for (const end of this.#ends) end();
  }
}
