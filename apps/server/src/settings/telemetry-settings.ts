import { allowsMetric } from '@coffer/config';
import type { TelemetryConfig } from '@coffer/config';
import type { MetricsOptions } from '@coffer/metrics';
import type { StatsdReceiver } from '../telemetry/statsd-sender.ts';
import { otlpSettings } from './otlp-settings.ts';
import { splitAddress } from './server-flags.ts';
import type { ServerSettings } from './settings.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** What is measured, and the collectors that it is sent to. @param warn is called for variables that are ignored */
export function telemetrySettings(
  config: TelemetryConfig | undefined,
  env: Environment,
  warn: (text: string) => void,
): Pick<ServerSettings, 'metrics' | 'receivers'> {
  return {
    ...(config ? { metrics: metricsOptions(config) } : {}),
    receivers: { statsd: config ? statsdReceivers(config) : [], otlp: otlpSettings(config, env, warn) },
  };
}

function statsdReceivers(config: TelemetryConfig): readonly StatsdReceiver[] {
  const { statsdAddress, statsiteAddress, dogstatsdAddress, isNamed, dogstatsdTags: tags } = config;
  const receiver = (dialect: StatsdReceiver['dialect'], address: string | undefined): readonly StatsdReceiver[] =>
    address === undefined ? [] : [{ dialect, ...splitAddress(address), isNamed, tags }];
  const statsite = receiver('statsd', statsiteAddress).map((one) => ({ ...one, isTcp: true }));
  return [...receiver('statsd', statsdAddress), ...statsite, ...receiver('dogstatsd', dogstatsdAddress)];
}

function metricsOptions(config: TelemetryConfig): Partial<MetricsOptions> {
  const { prefix, seriesMax, filters, allowsOthers } = config;
  const allows = (name: string): boolean => allowsMetric(config, name);
  return {
    ...(prefix === undefined ? {} : { prefix }),
    ...(seriesMax === undefined ? {} : { seriesMax }),
    ...(filters.length === 0 && allowsOthers ? {} : { allows }),
  };
}
