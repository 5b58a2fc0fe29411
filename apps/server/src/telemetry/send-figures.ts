import { hostname } from 'node:os';
import type { TelemetryConfig } from '@coffer/config';
import { systemClock } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import type { Figures } from '@coffer/metrics';
import { VERSION } from '@coffer/node/version';
import { telemetrySettings } from '../settings/telemetry-settings.ts';
import { OtlpSender } from './otlp-sender.ts';
import { StatsdSender } from './statsd-sender.ts';

/** Sends the figures of an agent to the collectors of its `telemetry` stanza, until the process ends. */
export function sendFigures(config: TelemetryConfig, service: string, figures: () => Figures, log: Log): void {
  const { statsd = [], otlp } = telemetrySettings(config, {}).receivers ?? {};
  for (const receiver of statsd)
    new StatsdSender(receiver, { onTook: () => () => undefined }, figures, systemClock, log);
  const resource = { 'service.name': service, 'service.version': VERSION, 'host.name': hostname() };
  if (otlp) new OtlpSender(otlp, () => resource, figures, systemClock, log);
}
