import { Module } from '@nestjs/common';
import type { DynamicModule } from '@nestjs/common';
import { ListenersModule } from './listeners/listeners.module.ts';
import { LoggingModule } from './logging/logging.module.ts';
import { NodeModule } from './node/node.module.ts';
import { RegistrationModule } from './registration/registration.module.ts';
import { SeedModule } from './seed/seed.module.ts';
import type { ServerRuntime } from './settings/runtime.ts';
import type { ServerSettings } from './settings/settings.ts';
import { SettingsModule } from './settings/settings.module.ts';
import { MetricsModule } from './telemetry/metrics.module.ts';
import { TelemetryModule } from './telemetry/telemetry.module.ts';

/** The whole server. README.md beside `src` shows in which order its parts start and end. */
@Module({})
export class AppModule {
  static forRoot(settings: ServerSettings, runtime: ServerRuntime): DynamicModule {
    return {
      module: AppModule,
      imports: [
        SettingsModule.forRoot(settings, runtime),
        LoggingModule,
        MetricsModule,
        NodeModule,
        TelemetryModule,
        RegistrationModule,
        ListenersModule,
        SeedModule,
      ],
    };
  }
}
