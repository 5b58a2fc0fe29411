import { systemClock } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { LOG } from './logging/logging.module.ts';
import { heading } from './process/heading.ts';
import { setLaterOptions } from './process/later-options.ts';
import { keepPidFile } from './process/pid-file.ts';
import { platformWarning } from './process/platform-warning.ts';
import { keepFilesPrivate } from './process/private-files.ts';
import { reload } from './process/reload.ts';
import { explainStartFailure } from './process/start-failure.ts';
import { exitWhenTold } from './process/signals.ts';
import { stayAlive } from './process/stay-alive.ts';
import { watchStrayErrors } from './process/stray-errors.ts';
import { Supervisor } from './process/supervisor.ts';
import { swapWarning } from './process/swap.ts';
import { untilTold } from './process/until-told.ts';
import { describeSettings, loadSettings } from './settings/load-settings.ts';
import { systemRuntime } from './settings/runtime.ts';
import { FlagError, parseServerFlags } from './settings/server-flags.ts';
import type { ServerFlags } from './settings/server-flags.ts';
import { reloadableSettings, startFromFlags } from './start-from-flags.ts';
import { startModule } from './start-server.ts';

const say = (text: string): void => void process.stdout.write(`${text}\n`);
const complain = (text: string): void => void process.stderr.write(`${text}\n`);

/** How long the process may outlive its server, in milliseconds. */
const LINGER_MS_MAX = 500;

/**
 * `coffer server`: runs until it is told to end.
 *
 * @param argv what follows `server`
 * @returns the exit code: 0 after a graceful end, 1 for flags, configuration or a start that failed
 */
export async function runServer(argv: readonly string[]): Promise<number> {
  keepFilesPrivate();
  // Node would cut small buffers from shared slabs, where a key or a plaintext lives as long as any of its neighbours.
  Buffer.poolSize = 0;
  // A node serves on where the reader of its output has gone. Without a listener the next line would end it.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  const logStrayErrors = watchStrayErrors(complain);
  let flags: ServerFlags;
  try {
    flags = parseServerFlags(argv, process.env);
  } catch (error) {
    if (!(error instanceof FlagError)) throw error;
    complain(error.message);
    return 1;
  }
  try {
    if (flags.test && !flags.dev) {
      const { runTest } = await import('./diagnose/diagnose.ts');
      return await runTest(flags);
    }
    await stayAlive(() => (flags.recovery ? recover : serve)(flags, logStrayErrors));
    return 0;
  } catch (error) {
    complain(explainStartFailure(error));
    return 1;
  } finally {
    // Ports of a start that failed, or a connection that a vanished database does not close, hold nobody up.
    systemClock.after(LINGER_MS_MAX, () => process.exit());
  }
}

async function serve(flags: ServerFlags, logStrayErrors: (log: Log) => void): Promise<void> {
  // The key of a development server's certificate would stay.
  const heedAsUsual = flags.dev ? exitWhenTold() : undefined;
  const server = await startFromFlags(flags, systemRuntime, say);
  logStrayErrors(server.get<Log>(LOG));
  for (const warning of flags.dev ? [] : [platformWarning(), swapWarning()])
    if (warning !== undefined) server.get<Log>(LOG).warn(warning);
  setLaterOptions(systemClock);
  const settings = reloadableSettings(flags);
  const supervisor = await Supervisor.find(process.env, complain);
  const told = untilTold(server, complain, () => reload(server, settings), supervisor);
  // After it: a signal that nobody heeds ends the process at once.
  heedAsUsual?.();
  await told;
}

/** `-recovery` */
async function recover(flags: ServerFlags, logStrayErrors: (log: Log) => void): Promise<void> {
  const { RecoveryModule } = await import('./recovery/recovery.module.ts');
  const { RecoveryServer } = await import('./recovery/recovery-server.ts');
  const settings = loadSettings(flags);
  say(describeSettings(settings));
  const server = await startModule(RecoveryModule.forRoot(settings));
  if (settings.pidFile !== undefined) keepPidFile(settings.pidFile);
  say(heading('started in recovery mode! Log data will stream in below:'));
  logStrayErrors(server.get<Log>(LOG));
  const supervisor = await Supervisor.find(process.env, complain);
  await untilTold(server, complain, () => server.get(RecoveryServer).reload(), supervisor);
}
