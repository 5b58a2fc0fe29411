import { Global, Module } from '@nestjs/common';
import { DEFAULT_METRICS, Metrics } from '@coffer/metrics';
import { RUNTIME } from '../settings/runtime.ts';
import type { ServerRuntime } from '../settings/runtime.ts';
import { SETTINGS } from '../settings/settings.ts';
import type { ServerSettings } from '../settings/settings.ts';

/** The figures of this process, to which every part adds. */
@Global()
@Module({
  providers: [
    {
      provide: Metrics,
      inject: [SETTINGS, RUNTIME],
      useFactory: ({ metrics }: ServerSettings, { clock }: ServerRuntime) =>
        new Metrics(clock, { ...DEFAULT_METRICS, ...metrics }),
    },
  ],
  exports: [Metrics],
})
export class MetricsModule {}
