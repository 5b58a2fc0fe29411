import { Module } from '@nestjs/common';
import type { DynamicModule } from '@nestjs/common';
import { RequestsInFlight } from '@coffer/core-pipeline';
import { LoggingModule } from '../logging/logging.module.ts';
import { systemRuntime } from '../settings/runtime.ts';
import type { ServerSettings } from '../settings/settings.ts';
import { SettingsModule } from '../settings/settings.module.ts';
import { StorageModule } from '../storage/storage.module.ts';
import { MetricsModule } from '../telemetry/metrics.module.ts';
import { RecoveryServer } from './recovery-server.ts';

/** `server -recovery`, in the place of `AppModule`: it has no plugins, pages, telemetry, registration or seeds. */
@Module({})
export class RecoveryModule {
  static forRoot(settings: ServerSettings): DynamicModule {
    return {
      module: RecoveryModule,
      imports: [SettingsModule.forRoot(settings, systemRuntime), LoggingModule, MetricsModule, StorageModule],
      providers: [RequestsInFlight, RecoveryServer],
    };
  }
}
