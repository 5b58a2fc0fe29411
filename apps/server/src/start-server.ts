// Nest's decorators need the metadata API first.
import 'reflect-metadata';
import type { DynamicModule, INestApplicationContext } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import type { Log } from '@coffer/kernel';
import { AppModule } from './app.module.ts';
import { LOG } from './logging/logging.module.ts';
import { NestLog } from './logging/nest-log.ts';
import type { ServerRuntime } from './settings/runtime.ts';
import type { ServerSettings } from './settings/settings.ts';

/**
 * Resolves when the server answers requests; `close` ends it gracefully.
 *
 * @throws StorageError, NodeJS.ErrnoException (an address in use)
 */
export function startServer(settings: ServerSettings, runtime: ServerRuntime): Promise<INestApplicationContext> {
  return startModule(AppModule.forRoot(settings, runtime));
}

/** The same for another composition of the server. */
export async function startModule(module: DynamicModule): Promise<INestApplicationContext> {
  const server = await NestFactory.createApplicationContext(module, {
    // What goes wrong is thrown. Nest would also print it, and end the process.
    logger: false,
    abortOnError: false,
  });
  server.useLogger(new NestLog(server.get<Log>(LOG)));
  return server;
}
