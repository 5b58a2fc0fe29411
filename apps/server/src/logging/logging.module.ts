import { Global, Inject, Module } from '@nestjs/common';
import type { OnApplicationBootstrap } from '@nestjs/common';
import type { Log } from '@coffer/kernel';
import { RUNTIME } from '../settings/runtime.ts';
import type { ServerRuntime } from '../settings/runtime.ts';
import { SETTINGS } from '../settings/settings.ts';
import type { ServerSettings } from '../settings/settings.ts';
import { LogFile } from './log-file.ts';
import { LogLevels } from './log-levels.ts';
import { LogMonitors } from './log-monitors.ts';
import { openLog } from './open-log.ts';

/** Where Nest's providers find the server's `Log`. */
export const LOG = Symbol('log');
/** Where they find `log_file`, undefined if there is none. */
export const LOG_FILE = Symbol('log file');

/** The log, for every provider, with the levels of its loggers, its file, and those who read along. */
@Global()
@Module({
  providers: [
    { provide: LogLevels, inject: [SETTINGS], useFactory: ({ logLevel }: ServerSettings) => new LogLevels(logLevel) },
    { provide: LogMonitors, inject: [RUNTIME], useFactory: ({ clock }: ServerRuntime) => new LogMonitors(clock) },
    { provide: LOG_FILE, inject: [SETTINGS, RUNTIME], useFactory: makeFile },
    { provide: LOG, inject: [SETTINGS, RUNTIME, LogLevels, LogMonitors, LOG_FILE], useFactory: makeLog },
  ],
  exports: [LOG, LOG_FILE, LogLevels, LogMonitors],
})
export class LoggingModule implements OnApplicationBootstrap {
  readonly #log: Log;
  readonly #settings: ServerSettings;

  constructor(@Inject(LOG) log: Log, @Inject(SETTINGS) settings: ServerSettings) {
    this.#log = log;
    this.#settings = settings;
  }

  /** Notes on the settings, which were read while there was no log. */
  onApplicationBootstrap(): void {
    for (const note of this.#settings.notes) this.#log.warn(note);
    for (const caution of this.#settings.cautions) this.#log.warn(caution);
  }
}

/** @throws NodeJS.ErrnoException where it cannot be written */
function makeFile({ logFile }: ServerSettings, { clock }: ServerRuntime): LogFile | undefined {
  return logFile && new LogFile(logFile, () => clock.nowMs());
}

function makeLog(
  { logFormat }: ServerSettings,
  runtime: ServerRuntime,
  levels: LogLevels,
  monitors: LogMonitors,
  file: LogFile | undefined,
): Log {
  return openLog(levels, logFormat, { monitors, ...(file ? { file } : {}) }, runtime);
}
