import { Global, Module } from '@nestjs/common';
import type { DynamicModule } from '@nestjs/common';
import { RUNTIME } from './runtime.ts';
import type { ServerRuntime } from './runtime.ts';
import { SETTINGS } from './settings.ts';
import type { ServerSettings } from './settings.ts';

/** The settings, as files and flags have them, and the runtime: for every provider. */
@Global()
@Module({})
export class SettingsModule {
  static forRoot(settings: ServerSettings, runtime: ServerRuntime): DynamicModule {
    return {
      module: SettingsModule,
      providers: [
        { provide: SETTINGS, useValue: settings },
        { provide: RUNTIME, useValue: runtime },
      ],
      exports: [SETTINGS, RUNTIME],
    };
  }
}
