import { Module } from '@nestjs/common';
import type { DynamicModule } from '@nestjs/common';
import { LazyModuleLoader } from '@nestjs/core';
import { PluginRegistry } from './plugin-registry.ts';
import type { ListedPlugin } from './plugin-registry.ts';

/** Gives the application its `PluginRegistry`. */
@Module({})
export class PluginRegistryModule {
  static forRoot(plugins: readonly ListedPlugin[]): DynamicModule {
    const registry = {
      provide: PluginRegistry,
      inject: [LazyModuleLoader],
      useFactory: (loader: LazyModuleLoader) => new PluginRegistry(loader, plugins),
    };
    return { module: PluginRegistryModule, providers: [registry], exports: [PluginRegistry] };
  }
}
