import type { OtlpSettings } from '../settings/otlp-settings.ts';
import type { StatsdReceiver } from './statsd-sender.ts';

/** Collectors of what this server measures. */
export interface Receivers {
  readonly statsd: readonly StatsdReceiver[];
  readonly otlp: OtlpSettings | undefined;
}
