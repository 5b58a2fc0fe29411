import type { INestApplicationContext } from '@nestjs/common';
import { drawServiceToken } from '@coffer/core-records';
import type { Log } from '@coffer/kernel';
import { CofferNode } from '@coffer/node';
import { devBanner, devSettings, prepareDevServer } from './dev/dev-mode.ts';
import type { DevOptions } from './dev/dev-mode.ts';
import type { DevCertificate } from './dev/dev-tls.ts';
import { Listeners } from './listeners/listeners.ts';
import { LOG } from './logging/logging.module.ts';
import { heading } from './process/heading.ts';
import { keepPidFile } from './process/pid-file.ts';
import type { ReloadableSettings } from './process/reload.ts';
import { Seeder } from './seed/seeder.ts';
import { describeSettings, loadSettings, logLevelOf, opensOf, sealsOf } from './settings/load-settings.ts';
import type { ServerRuntime } from './settings/runtime.ts';
import { splitAddress } from './settings/server-flags.ts';
import type { ServerFlags } from './settings/server-flags.ts';
import { startServer } from './start-server.ts';

const STARTED = 'started! Log data will stream in below:';

type Print = (text: string) => void;

/** Starts a development server or a configured one, and prints its banner. @throws ConfigError, StorageError */
export function startFromFlags(
  flags: ServerFlags,
  runtime: ServerRuntime,
  print: Print,
): Promise<INestApplicationContext> {
  return (flags.dev ? startDev : startConfigured)(flags, runtime, print);
}

/** What SIGHUP reads again; undefined for a development server. */
export function reloadableSettings(flags: ServerFlags): ReloadableSettings | undefined {
  if (flags.dev) return undefined;
  return {
    logLevel: () => logLevelOf(flags),
    opens: () => opensOf(flags),
    seals: (caution) => sealsOf(flags, caution),
  };
}

async function startDev(flags: ServerFlags, runtime: ServerRuntime, print: Print): Promise<INestApplicationContext> {
  const { host, port } = splitAddress(flags.devListenAddress);
  const tls = flags.devTls ? await devTls(flags, runtime) : undefined;
  const configured = await devConfigOf(flags.configPaths);
  const options: DevOptions = {
    rootTokenId: flags.devRootTokenId ?? drawServiceToken(runtime.random),
    host,
    port,
    noStoreToken: flags.devNoStoreToken,
    noKv: flags.devNoKv,
    kvV1: flags.devKvV1,
    logLevel: flags.logLevel ?? 'info',
    pluginDirectory:
      flags.devPluginDir ?? configured.pluginDirectory ?? (process.env.COFFER_PLUGIN_DIRECTORY || undefined),
    registersPlugins: flags.devPluginDir !== undefined,
    ...(flags.devData === undefined ? {} : { kept: await keptIn(flags.devData) }),
    seeds: configured.seeds,
    kmsLibraries: configured.kmsLibraries,
    hostsWithoutTls: configured.hostsWithoutTls,
    ...(tls ? { tls } : {}),
  };
  const settings = devSettings(options);
  const server = await startServer({ ...settings, defersListening: true }, runtime);
  const listen = (): Promise<void> => server.get(Listeners).open();
  const { unsealKey, rootToken } = await server
    .get(Seeder)
    .seedAfter(() => prepareDevServer(server.get(CofferNode), options, listen));
  // Test harnesses wait for any of these lines, so none is printed before the root token and the mounts exist.
  print(describeSettings(settings));
  print(heading(STARTED));
  const log = server.get<Log>(LOG).named('core');
  log.info('post-unseal setup complete');
  log.info('vault is unsealed');
  print(devBanner(options, unsealKey, rootToken));
  return server;
}

async function keptIn(folder: string): Promise<NonNullable<DevOptions['kept']>> {
  const { devStorage } = await import('./dev/dev-storage.ts');
  return { folder, storage: devStorage(folder) };
}

/**
 * A development server reads only `initialize`, `kms_library`, `plugin_directory` and `database_hosts_without_tls`.
 *
 * @throws ConfigError
 */
async function devConfigOf(
  paths: readonly string[],
): Promise<Pick<DevOptions, 'seeds' | 'pluginDirectory' | 'kmsLibraries' | 'hostsWithoutTls'>> {
  if (paths.length === 0) return { seeds: [] };
  const { loadHostsWithoutTls, loadKmsLibraries, loadPluginDirectory, loadSeeds } = await import('@coffer/config');
  return {
    seeds: loadSeeds(paths),
    pluginDirectory: loadPluginDirectory(paths),
    kmsLibraries: loadKmsLibraries(paths),
    hostsWithoutTls: loadHostsWithoutTls(paths),
  };
}

async function devTls(flags: ServerFlags, runtime: ServerRuntime): Promise<DevCertificate> {
  const { devCertificate } = await import('./dev/dev-tls.ts');
  return devCertificate(flags.devTlsCertDir, runtime.clock, runtime.random, flags.devTlsSans);
}

async function startConfigured(
  flags: ServerFlags,
  runtime: ServerRuntime,
  print: Print,
): Promise<INestApplicationContext> {
  const settings = loadSettings(flags);
  print(describeSettings(settings));
  const server = await startServer(settings, runtime);
  if (settings.pidFile !== undefined) keepPidFile(settings.pidFile);
  print(heading(STARTED));
  return server;
}
