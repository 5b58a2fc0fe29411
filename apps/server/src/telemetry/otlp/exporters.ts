import { readFileSync } from 'node:fs';
import type { Agent } from 'node:http';
import type { Metadata } from '@grpc/grpc-js';
import { ExportResultCode } from '@opentelemetry/core';
import type { ExportResult } from '@opentelemetry/core';
import type { PushMetricExporter } from '@opentelemetry/sdk-metrics';
import type { SpanExporter } from '@opentelemetry/sdk-trace';
import type { Log } from '@coffer/kernel';
import { USER_AGENT, outboundAgent, tlsClientOptions } from '@coffer/outbound';
import type { OtlpTarget } from '../../settings/otlp-settings.ts';

/** Loads the exporter of the configured protocol. @throws Error for an invalid URL, or a file that cannot be read */
export async function spanExporter(target: OtlpTarget, log: Log): Promise<SpanExporter> {
  const exporter =
    target.protocol === 'grpc'
      ? new (await import('@opentelemetry/exporter-trace-otlp-grpc')).OTLPTraceExporter(await grpcOptions(target))
      : target.protocol === 'http/json'
        ? new (await import('@opentelemetry/exporter-trace-otlp-http')).OTLPTraceExporter(httpOptions(target))
        : new (await import('@opentelemetry/exporter-trace-otlp-proto')).OTLPTraceExporter(httpOptions(target));
  return logged(exporter, 'traces', log);
}

/** The same for metrics. */
export async function metricExporter(target: OtlpTarget, log: Log): Promise<PushMetricExporter> {
  const exporter =
    target.protocol === 'grpc'
      ? new (await import('@opentelemetry/exporter-metrics-otlp-grpc')).OTLPMetricExporter(await grpcOptions(target))
      : target.protocol === 'http/json'
        ? new (await import('@opentelemetry/exporter-metrics-otlp-http')).OTLPMetricExporter(httpOptions(target))
        : new (await import('@opentelemetry/exporter-metrics-otlp-proto')).OTLPMetricExporter(httpOptions(target));
  return logged(exporter, 'metrics', log);
}

interface HttpOptions {
  readonly url: string;
  readonly headers: Record<string, string>;
  readonly userAgent: string;
  readonly httpAgentOptions: (protocol: string) => Agent;
}

function httpOptions({ url, headers, caFile, certFile, keyFile }: OtlpTarget): HttpOptions {
  const [caPem, certPem, keyPem] = [caFile, certFile, keyFile].map((file) => file && readFileSync(file, 'utf8'));
  const options = { keepAlive: true, ...tlsClientOptions({ caPem, certPem, keyPem }) };
  return {
    url,
    headers: { ...headers },
    userAgent: USER_AGENT,
    httpAgentOptions: (protocol) => outboundAgent(protocol === 'https:' ? 'https:' : 'http:', options),
  };
}

/** gRPC reads the certificate and proxy variables itself. */
async function grpcOptions({ url, headers }: OtlpTarget): Promise<{ url: string; metadata: Metadata }> {
  const grpc = await import('@grpc/grpc-js');
  const metadata = new grpc.Metadata();
  for (const [name, value] of Object.entries(headers)) metadata.set(name, value);
  return { url, metadata };
}

interface Exporter<Data> {
  export(data: Data, done: (result: ExportResult) => void): void;
  forceFlush(): Promise<void>;
  shutdown(): Promise<void>;
}

/** Logs when exports of a signal begin to fail, and when they succeed again. */
function logged<Data>(exporter: Exporter<Data>, signal: string, log: Log): Exporter<Data> {
  let isFailing = false;
  return {
    export: (data, done) =>
      exporter.export(data, (result) => {
        const hasFailed = result.code === ExportResultCode.FAILED;
        if (hasFailed && !isFailing) log.warn('failed to export telemetry', { signal, error: result.error });
        if (!hasFailed && isFailing) log.info('telemetry export has recovered', { signal });
        isFailing = hasFailed;
        done(result);
      }),
    forceFlush: () => exporter.forceFlush(),
    shutdown: () => exporter.shutdown(),
  };
}
