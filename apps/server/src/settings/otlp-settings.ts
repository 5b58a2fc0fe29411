import type { TelemetryConfig } from '@coffer/config';

type Environment = Readonly<Record<string, string | undefined>>;

const PROTOCOLS = ['http/json', 'http/protobuf', 'grpc'] as const;
const SAMPLERS = [
  'parentbased_always_on',
  'parentbased_always_off',
  'parentbased_traceidratio',
  'always_on',
  'always_off',
  'traceidratio',
] as const;

/** Where one signal goes. The exporters read their other variables (headers, timeout, compression) themselves. */
export interface OtlpTarget {
  readonly protocol: (typeof PROTOCOLS)[number];
  readonly url: string;
  /** Secret: they may hold an API key. */
  readonly headers: Readonly<Record<string, string>>;
  readonly caFile: string | undefined;
  readonly certFile: string | undefined;
  readonly keyFile: string | undefined;
}

export interface OtlpTraces extends OtlpTarget {
  readonly sampler: (typeof SAMPLERS)[number];
  /** For the samplers `*traceidratio`, from 0 to 1. */
  readonly ratio: number;
  readonly batch: Readonly<
    Record<'scheduledDelayMillis' | 'exportTimeoutMillis' | 'maxQueueSize' | 'maxExportBatchSize', number>
  >;
}

export interface OtlpMetrics extends OtlpTarget {
  readonly intervalMs: number;
  readonly timeoutMs: number;
}

export interface OtlpSettings {
  readonly traces: OtlpTraces | undefined;
  readonly metrics: OtlpMetrics | undefined;
}

/**
 * Reads the `telemetry` stanza and the `OTEL_*` variables (opentelemetry.io/docs/specs/otel/configuration). As that
 * specification asks, an invalid value is ignored with a warning.
 *
 * @returns undefined where no collector is configured
 */
export function otlpSettings(
  config: TelemetryConfig | undefined,
  env: Environment,
  warn: (text: string) => void,
): OtlpSettings | undefined {
  if (env.OTEL_SDK_DISABLED?.toLowerCase() === 'true') return undefined;
  const variables = new Variables(env, warn);
  const traces = targetOf('TRACES', config, variables);
  const metrics = targetOf('METRICS', config, variables);
  if (!traces && !metrics) return undefined;
  if (traces) variables.oneOf('OTEL_PROPAGATORS', ['tracecontext', 'tracecontext,baggage']);
  if (metrics) variables.oneOf('OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE', ['cumulative']);
  return { traces: traces && withSampling(traces, variables), metrics: metrics && withInterval(metrics, variables) };
}

function targetOf(
  signal: 'TRACES' | 'METRICS',
  config: TelemetryConfig | undefined,
  variables: Variables,
): OtlpTarget | undefined {
  const nameOf = (suffix: string): string =>
    variables.text(`OTEL_EXPORTER_OTLP_${signal}_${suffix}`) === undefined
      ? `OTEL_EXPORTER_OTLP_${suffix}`
      : `OTEL_EXPORTER_OTLP_${signal}_${suffix}`;
  const ownUrl = config?.otlpEndpoint ? undefined : variables.text(`OTEL_EXPORTER_OTLP_${signal}_ENDPOINT`);
  const base = config?.otlpEndpoint ?? variables.text('OTEL_EXPORTER_OTLP_ENDPOINT')?.replace(/\/+$/, '');
  if (!ownUrl && !base) return undefined;
  if (variables.oneOf(`OTEL_${signal}_EXPORTER`, ['otlp', 'none']) === 'none') return undefined;
  const protocol = variables.oneOf(nameOf('PROTOCOL'), PROTOCOLS);
  return {
    protocol,
    url: ownUrl ?? `${base ?? ''}${protocol === 'grpc' ? '' : `/v1/${signal.toLowerCase()}`}`,
    headers: config?.otlpHeaders ?? {},
    caFile: variables.text(nameOf('CERTIFICATE')),
    certFile: variables.text(nameOf('CLIENT_CERTIFICATE')),
    keyFile: variables.text(nameOf('CLIENT_KEY')),
  };
}

const withSampling = (target: OtlpTarget, variables: Variables): OtlpTraces => ({
  ...target,
  sampler: variables.oneOf('OTEL_TRACES_SAMPLER', SAMPLERS),
  ratio: variables.ratio('OTEL_TRACES_SAMPLER_ARG'),
  batch: {
    scheduledDelayMillis: variables.count('OTEL_BSP_SCHEDULE_DELAY', 1000),
    exportTimeoutMillis: variables.count('OTEL_BSP_EXPORT_TIMEOUT', 30_000),
    maxQueueSize: variables.count('OTEL_BSP_MAX_QUEUE_SIZE', 2048),
    maxExportBatchSize: variables.count('OTEL_BSP_MAX_EXPORT_BATCH_SIZE', 512),
  },
});

function withInterval(target: OtlpTarget, variables: Variables): OtlpMetrics {
  const intervalMs = variables.count('OTEL_METRIC_EXPORT_INTERVAL', 10_000);
  const timeoutMs = Math.min(intervalMs, variables.count('OTEL_METRIC_EXPORT_TIMEOUT', 30_000));
  return { ...target, intervalMs, timeoutMs };
}

/** An empty variable counts as not set. */
class Variables {
  readonly #env: Environment;
  readonly #warn: (text: string) => void;
  readonly #reported = new Set<string>();

  constructor(env: Environment, warn: (text: string) => void) {
    this.#env = env;
    this.#warn = warn;
  }

  text(name: string): string | undefined {
    return this.#env[name]?.trim() || undefined;
  }

  /** @param choices the first is the default */
  oneOf<Choice extends string>(name: string, choices: readonly [Choice, ...Choice[]]): Choice {
    const value = this.text(name)?.toLowerCase() ?? choices[0];
    return choices.find((choice) => choice === value) ?? this.#ignore(name, choices.join(' or '), choices[0]);
  }

  count(name: string, fallback: number): number {
    const value = Number(this.text(name) ?? fallback);
    const isValid = Number.isInteger(value) && value > 0 && value < 2 ** 31;
    return isValid ? value : this.#ignore(name, 'a positive integer', fallback);
  }

  ratio(name: string): number {
    const value = Number(this.text(name) ?? 1);
    return value >= 0 && value <= 1 ? value : this.#ignore(name, 'a number from 0 to 1', 1);
  }

  #ignore<Value extends string | number>(name: string, expected: string, fallback: Value): Value {
    if (!this.#reported.has(name))
      this.#warn(`${name}=${this.text(name) ?? ''} is ignored: expected ${expected}; using ${String(fallback)}`);
    this.#reported.add(name);
    return fallback;
  }
}
