import type { TelemetryConfig } from '@coffer/config';
import { systemClock } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import type { Figures } from '@coffer/metrics';
import { telemetrySettings } from '../settings/telemetry-settings.ts';
import { StatsdSender } from './statsd-sender.ts';

/** Sends the figures of an agent to the collectors of its `telemetry` stanza, until the process ends. */
export async function sendFigures(
  config: TelemetryConfig,
  service: string,
  figures: () => Figures,
  log: Log,
): Promise<void> {
  // An agent often inherits the variables of the application beside it, which do not turn its exports on.
  const env = config.otlpEndpoint ? process.env : {};
  const { statsd = [], otlp } = telemetrySettings(config, env, (text) => log.warn(text)).receivers ?? {};
  for (const receiver of statsd)
    new StatsdSender(receiver, { onTook: () => () => undefined }, figures, systemClock, log);
  if (!otlp) return;
  const { startOpenTelemetry } = await import('./otlp/open-telemetry.ts');
  await startOpenTelemetry({ ...otlp, traces: undefined }, { 'service.name': service }, figures, log);
}
