import type { TelemetryConfig } from '@coffer/config';
import { otlpSettings } from './otlp-settings.ts';

const COLLECTOR = { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://collector:4318/' };

function read(env: Record<string, string>, config?: Partial<TelemetryConfig>) {
  const warnings: string[] = [];
  const settings = otlpSettings(config as TelemetryConfig | undefined, env, (text) => warnings.push(text));
  return { urls: settings && [settings.traces?.url, settings.metrics?.url], settings, warnings };
}

it.each([
  [{}, undefined],
  [{ OTEL_EXPORTER_OTLP_ENDPOINT: '' }, undefined],
  [{ ...COLLECTOR, OTEL_SDK_DISABLED: 'TRUE' }, undefined],
  [COLLECTOR, ['http://collector:4318/v1/traces', 'http://collector:4318/v1/metrics']],
  [{ ...COLLECTOR, OTEL_METRICS_EXPORTER: 'none' }, ['http://collector:4318/v1/traces', undefined]],
  [{ OTEL_EXPORTER_OTLP_METRICS_ENDPOINT: 'http://m/own' }, [undefined, 'http://m/own']],
  [
    { ...COLLECTOR, OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: 'grpc' },
    ['http://collector:4318', 'http://collector:4318/v1/metrics'],
  ],
])('reads %j', (env, urls) => {
  expect(read(env)).toMatchObject({ urls, warnings: [] });
});

it('prefers the endpoint of the configuration file', () => {
  const env = { ...COLLECTOR, OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'http://other' };
  expect(read(env, { otlpEndpoint: 'http://file' }).urls).toEqual(['http://file/v1/traces', 'http://file/v1/metrics']);
});

it.each([
  ['OTEL_EXPORTER_OTLP_PROTOCOL', 'thrift'],
  ['OTEL_TRACES_EXPORTER', 'zipkin'],
  ['OTEL_TRACES_SAMPLER', 'xray'],
  ['OTEL_TRACES_SAMPLER_ARG', '2'],
  ['OTEL_METRIC_EXPORT_INTERVAL', '10s'],
  ['OTEL_BSP_MAX_QUEUE_SIZE', '0'],
  ['OTEL_PROPAGATORS', 'b3'],
  ['OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE', 'delta'],
])('warns once of %s=%s, and uses the default', (name, value) => {
  const { settings, warnings } = read({ ...COLLECTOR, [name]: value });
  expect(warnings).toEqual([expect.stringMatching(`^${name}=${value} is ignored: expected `)]);
  expect(settings).toEqual(read(COLLECTOR).settings);
});
