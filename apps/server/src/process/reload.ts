import type { ListenerOpening } from '@coffer/config';
import type { INestApplicationContext } from '@nestjs/common';
import type { Log, LogLevel } from '@coffer/kernel';
import type { ConfiguredSeal } from '@coffer/node';
import { CofferNode } from '@coffer/node';
import { Listeners } from '../listeners/listeners.ts';
import type { LogFile } from '../logging/log-file.ts';
import { LogLevels } from '../logging/log-levels.ts';
import { LOG, LOG_FILE } from '../logging/logging.module.ts';
import { SETTINGS } from '../settings/settings.ts';
import type { ServerSettings } from '../settings/settings.ts';

/** One of the things that SIGHUP reads anew. */
export interface Reloaded {
  readonly what: string;
  readonly run: () => unknown;
}

/** What of the configuration takes effect without a restart. */
export interface ReloadableSettings {
  readonly logLevel: () => LogLevel;
  readonly opens: () => readonly ListenerOpening[];
  /** @param caution is told what an operator should know */
  readonly seals: (caution: (text: string) => void) => readonly ConfiguredSeal[];
}

/** SIGHUP. Never throws. @param settings as the configuration has them now; undefined where there is none */
export function reload(server: INestApplicationContext, settings: ReloadableSettings | undefined): Promise<void> {
  const log = server.get<Log>(LOG);
  const running = server.get<ServerSettings>(SETTINGS);
  const parts = [
    ...(settings
      ? [
          { what: 'log level', run: () => server.get(LogLevels).configure(settings.logLevel()) },
          { what: 'enable_unauthenticated_access', run: () => (running.opens = settings.opens()) },
          {
            what: 'seals',
            run: () =>
              server.get(CofferNode).sealServices.keeper.reconfigure(settings.seals((caution) => log.warn(caution))),
          },
        ]
      : []),
    ...server.get(Listeners).reloads.map((run) => ({ what: 'certificates', run })),
    { what: 'log file', run: () => server.get<LogFile | undefined>(LOG_FILE)?.reopen() },
    { what: 'audit files', run: () => server.get(CofferNode).reopenAuditFiles() },
  ];
  return reloadEach(parts, log);
}

/** Each by itself: a certificate that does not fit keeps no audit file from being opened anew. Never throws. */
export async function reloadEach(parts: readonly Reloaded[], log: Log): Promise<void> {
  for (const { what, run } of parts) {
    try {
      await run();
    } catch (error) {
      log.error(`${what}: reload failed; the previous settings stay in use`, { error });
    }
  }
}
