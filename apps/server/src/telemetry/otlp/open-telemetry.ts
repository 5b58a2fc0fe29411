import { hostname } from 'node:os';
import { DiagLogLevel, diag } from '@opentelemetry/api';
import { millisToHrTime } from '@opentelemetry/core';
import { detectResources, envDetector, resourceFromAttributes } from '@opentelemetry/resources';
import type { Resource } from '@opentelemetry/resources';
import { MeterProvider, PeriodicExportingMetricReader } from '@opentelemetry/sdk-metrics';
import type { MetricProducer } from '@opentelemetry/sdk-metrics';
import {
  BatchSpanProcessor,
  ParentBasedSampler,
  TraceIdRatioBasedSampler,
  TracerProvider,
} from '@opentelemetry/sdk-trace';
import type { Sampler } from '@opentelemetry/sdk-trace';
import type { RequestObserver } from '@coffer/core-pipeline';
import { systemClock } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import type { Figures } from '@coffer/metrics';
import { VERSION } from '@coffer/node/version';
import type { OtlpMetrics, OtlpSettings, OtlpTraces } from '../../settings/otlp-settings.ts';
import { metricExporter, spanExporter } from './exporters.ts';
import { metricData } from './metric-data.ts';
import { describeRequestSpan, traceRequest } from './request-span.ts';

const SCOPE = 'coffer';

export interface OpenTelemetry {
  /** Gives requests their spans. Undefined if only metrics are exported. */
  readonly spans: RequestObserver | undefined;
  /** Sends what is left. Never rejects. */
  shutdown(): Promise<void>;
}

/**
 * Exports traces and metrics to a collector. Import this file only where one is configured: it loads the SDK.
 *
 * @param attributes of this process, such as `service.name`; `OTEL_RESOURCE_ATTRIBUTES` and `OTEL_SERVICE_NAME`
 * override them
 * @throws Error for an invalid URL, or a certificate file that cannot be read
 */
export async function startOpenTelemetry(
  { traces, metrics }: OtlpSettings,
  attributes: Readonly<Record<string, string>>,
  figures: () => Figures,
  log: Log,
): Promise<OpenTelemetry> {
  logSdkMessages(log);
  const own = resourceFromAttributes({ 'service.version': VERSION, 'host.name': hostname(), ...attributes });
  const resource = own.merge(detectResources({ detectors: [envDetector] }));
  const tracing = traces && (await tracerProvider(traces, resource, log));
  const metering = metrics && (await meterProvider(metrics, resource, figures, log));
  const tracer = tracing?.getTracer(SCOPE);
  return {
    spans: tracer && {
      around: (request, serve) => traceRequest(tracer, request, serve),
      answered: describeRequestSpan,
    },
    async shutdown() {
      for (const result of await Promise.allSettled([tracing?.shutdown(), metering?.shutdown()]))
        if (result.status === 'rejected') log.warn('failed to flush telemetry at shutdown', { error: result.reason });
    },
  };
}

/** The SDK reports each failed export as an error. The exporters log those once, so the rest are details. */
function logSdkMessages(log: Log): void {
  const debug = (text: string): void => log.debug(text);
  const logger = { warn: (text: string) => log.warn(text), error: debug, info: debug, debug, verbose: debug };
  diag.setLogger(logger, { logLevel: DiagLogLevel.WARN, suppressOverrideMessage: true });
}

async function tracerProvider(traces: OtlpTraces, resource: Resource, log: Log): Promise<TracerProvider> {
  const processor = new BatchSpanProcessor({ exporter: await spanExporter(traces, log), ...traces.batch });
  return new TracerProvider({ resource, sampler: samplerOf(traces), spanProcessors: [processor] });
}

function samplerOf({ sampler, ratio }: OtlpTraces): Sampler {
  const root = new TraceIdRatioBasedSampler(
    sampler.endsWith('always_on') ? 1 : sampler.endsWith('always_off') ? 0 : ratio,
  );
  return sampler.startsWith('parentbased_') ? new ParentBasedSampler({ root }) : root;
}

async function meterProvider(
  metrics: OtlpMetrics,
  resource: Resource,
  figures: () => Figures,
  log: Log,
): Promise<MeterProvider> {
  const start = millisToHrTime(systemClock.nowMs());
  const producer: MetricProducer = {
    collect: async () => {
      const data = metricData(figures(), start, millisToHrTime(systemClock.nowMs()));
      return { resourceMetrics: { resource, scopeMetrics: [{ scope: { name: SCOPE }, metrics: data }] }, errors: [] };
    },
  };
  const reader = new PeriodicExportingMetricReader({
    exporter: await metricExporter(metrics, log),
    exportIntervalMillis: metrics.intervalMs,
    exportTimeoutMillis: metrics.timeoutMs,
    metricProducers: [producer],
  });
  return new MeterProvider({ resource, readers: [reader] });
}
