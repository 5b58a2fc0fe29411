import type { INestApplicationContext } from '@nestjs/common';
import { systemClock, systemRandom } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { CofferNode } from '@coffer/node';
import { devBanner, devSettings, prepareDevServer } from './dev/dev-mode.ts';
import type { DevOptions } from './dev/dev-mode.ts';
import type { DevCertificate } from './dev/dev-tls.ts';
import { Listeners } from './listeners/listeners.ts';
import { LOG } from './logging/logging.module.ts';
import { heading } from './process/heading.ts';
import { setLaterOptions } from './process/later-options.ts';
import { keepPidFile } from './process/pid-file.ts';
import { keepFilesPrivate } from './process/private-files.ts';
import { reload } from './process/reload.ts';
import type { ReloadableSettings } from './process/reload.ts';
import { explainStartFailure } from './process/start-failure.ts';
import { exitWhenTold } from './process/signals.ts';
import { stayAlive } from './process/stay-alive.ts';
import { watchStrayErrors } from './process/stray-errors.ts';
import { Supervisor } from './process/supervisor.ts';
import { swapWarning } from './process/swap.ts';
import { untilTold } from './process/until-told.ts';
import { Seeder } from './seed/seeder.ts';
import { describeSettings, loadSettings, opensOf } from './settings/load-settings.ts';
import { FlagError, parseServerFlags, splitAddress } from './settings/server-flags.ts';
import type { ServerFlags } from './settings/server-flags.ts';
import { startModule, startServer } from './start-server.ts';

const say = (text: string): void => void process.stdout.write(`${text}\n`);
const complain = (text: string): void => void process.stderr.write(`${text}\n`);

const STARTED = 'started! Log data will stream in below:';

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
  const server = flags.dev ? await startDev(flags) : await startConfigured(flags);
  logStrayErrors(server.get<Log>(LOG));
  const swap = flags.dev ? undefined : swapWarning();
  if (swap !== undefined) server.get<Log>(LOG).warn(swap);
  setLaterOptions(systemClock);
  const settings = flags.dev ? undefined : await reloadableSettings(flags);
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

async function reloadableSettings(flags: ServerFlags): Promise<ReloadableSettings> {
  const { logLevelOf, sealsOf } = await import('./settings/load-settings.ts');
  return {
    logLevel: () => logLevelOf(flags),
    opens: () => opensOf(flags),
    seals: (caution) => sealsOf(flags, caution),
  };
}

async function startDev(flags: ServerFlags): Promise<INestApplicationContext> {
  const { host, port } = splitAddress(flags.devListenAddress);
  const tls = flags.devTls ? await devTls(flags) : undefined;
  const configured = await devConfigOf(flags.configPaths);
  const options: DevOptions = {
    rootTokenId: flags.devRootTokenId ?? `hvs.${systemRandom.base62(24)}`,
    host,
    port,
    noStoreToken: flags.devNoStoreToken,
    noKv: flags.devNoKv,
    kvV1: flags.devKvV1,
    logLevel: flags.logLevel ?? 'info',
    warnings: flags.warnings,
    pluginDirectory: flags.devPluginDir ?? configured.pluginDirectory,
    registersPlugins: flags.devPluginDir !== undefined,
    ...(flags.devData === undefined ? {} : { kept: await keptIn(flags.devData) }),
    seeds: configured.seeds,
    kmsLibraries: configured.kmsLibraries,
    ...(tls ? { tls } : {}),
  };
  const settings = devSettings(options);
  const server = await startServer({ ...settings, defersListening: true });
  const listen = (): Promise<void> => server.get(Listeners).open();
  const { unsealKey, rootToken } = await server
    .get(Seeder)
    .seedAfter(() => prepareDevServer(server.get(CofferNode), options, listen));
  // Test harnesses wait for any of these lines, so none is printed before the root token and the mounts exist.
  say(describeSettings(settings));
  say(heading(STARTED));
  const log = server.get<Log>(LOG).named('core');
  log.info('post-unseal setup complete');
  log.info('vault is unsealed');
  say(devBanner(options, unsealKey, rootToken));
  return server;
}

async function keptIn(folder: string): Promise<NonNullable<DevOptions['kept']>> {
  const { devStorage } = await import('./dev/dev-storage.ts');
  return { folder, storage: devStorage(folder) };
}

/** A development server reads only `initialize`, `kms_library` and `plugin_directory`. @throws ConfigError */
async function devConfigOf(
  paths: readonly string[],
): Promise<Pick<DevOptions, 'seeds' | 'pluginDirectory' | 'kmsLibraries'>> {
  if (paths.length === 0) return { seeds: [] };
  const { loadKmsLibraries, loadPluginDirectory, loadSeeds } = await import('@coffer/config');
  return {
    seeds: loadSeeds(paths),
    pluginDirectory: loadPluginDirectory(paths),
    kmsLibraries: loadKmsLibraries(paths),
  };
}

async function devTls(flags: ServerFlags): Promise<DevCertificate> {
  const { devCertificate } = await import('./dev/dev-tls.ts');
  return devCertificate(flags.devTlsCertDir, systemClock, systemRandom, flags.devTlsSans);
}

async function startConfigured(flags: ServerFlags): Promise<INestApplicationContext> {
  const settings = loadSettings(flags);
  say(describeSettings(settings));
  const server = await startServer(settings);
  if (settings.pidFile !== undefined) keepPidFile(settings.pidFile);
  say(heading(STARTED));
  return server;
}
