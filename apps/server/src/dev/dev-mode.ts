import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { hostsWithoutTlsFrom } from '@coffer/config';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { writeAnew } from '../process/private-files.ts';
import { joinAddress } from '../settings/advertised-addresses.ts';
import { auditPlaces } from '../settings/audit-places.ts';
import { compatibilityFrom } from '../settings/compatibility-setting.ts';
import { pluginSettings } from '../settings/plugin-settings.ts';
import { versionOptions } from '../settings/reported-version.ts';
import { lockoutSettings } from '../settings/lockout-settings.ts';
import { telemetrySettings } from '../settings/telemetry-settings.ts';
import {
  BODY_BYTES_MAX,
  BODY_TIMEOUT_MS,
  DEFAULT_CACHE_BYTES,
  DEFAULT_LEASE_TTL_SECONDS,
  REQUEST_DURATION_MS,
} from '../settings/settings.ts';
import type { ListenerSettings, ServerSettings, StorageSettings } from '../settings/settings.ts';
import { Secret, isWindows, makeFoldersSync, parseJsonFile } from '@coffer/kernel';
import type { LogLevel } from '@coffer/kernel';
import type { SeedRequest, ServerConfig } from '@coffer/config';
import type { CofferNode } from '@coffer/node';
import { authorityTimes } from '@coffer/node/cluster-tls';

/** What a development server is started with. */
export interface DevOptions {
  /** `-dev-plugin-dir`, or `plugin_directory` of a configuration file. */
  readonly pluginDirectory?: string | undefined;
  readonly kmsLibraries?: ServerConfig['kmsLibraries'];
  /** The entries of `database_hosts_without_tls`. */
  readonly hostsWithoutTls?: readonly string[] | undefined;
  /** Whether all plugins in it are registered at the start. */
  readonly registersPlugins?: boolean;
  readonly rootTokenId: string;
  readonly host: string;
  readonly port: number;
  readonly noStoreToken: boolean;
  readonly noKv: boolean;
  readonly kvV1: boolean;
  readonly tls?: { readonly cert: string; readonly key: string; readonly caFile: string };
  readonly logLevel: LogLevel;
  readonly seeds: readonly SeedRequest[];
  /** Where data is kept for the next start; left out, it is in memory alone. */
  readonly kept?: { readonly folder: string; readonly storage: StorageSettings };
}

/** Settings of a single node. */
export function devSettings(options: DevOptions): ServerSettings {
  const { host, port, tls, kept } = options;
  const scheme = tls ? 'https' : 'http';
  const cautions: string[] = [];
  const listener: ListenerSettings = {
    listener: {
      host,
      port,
      headerTimeoutMs: 10_000,
      writeTimeoutMs: 0,
      idleTimeoutMs: 300_000,
      ...(tls ? { tls: { cert: tls.cert, key: tls.key, minVersion: 'TLSv1.2' } } : {}),
    },
    handler: {
      bodyBytesMax: BODY_BYTES_MAX,
      requestDurationMsMax: REQUEST_DURATION_MS,
      bodyTimeoutMs: BODY_TIMEOUT_MS,
      // As Vault's: a Prometheus that is tried out needs no token.
      opens: ['unauthenticated-metrics'],
      ...versionOptions(),
    },
  };
  const { pluginDirectory } = options;
  return {
    storage: kept?.storage ?? { kind: 'inmem' },
    isDev: true,
    seals: [],
    listeners: [listener],
    // Any port will do: nobody joins.
    clusterListenAddress: kept ? '127.0.0.1:0' : '',
    apiAddress: `${scheme}://${joinAddress(host, port)}`,
    clusterAddress: kept ? 'https://127.0.0.1' : '',
    clusterName: undefined,
    authorityTimes: authorityTimes(undefined),
    logLevel: options.logLevel,
    logFormat: 'standard',
    defaultLeaseTtlSeconds: DEFAULT_LEASE_TTL_SECONDS,
    maxLeaseTtlSeconds: DEFAULT_LEASE_TTL_SECONDS,
    cacheBytesMax: DEFAULT_CACHE_BYTES,
    rawStorageEndpoint: true,
    compatibility: compatibilityFrom(process.env),
    ...auditPlaces({ storage: kept?.storage ?? { kind: 'inmem' }, pluginDirectory }),
    kmsLibraries: options.kmsLibraries,
    hostsWithoutTls: hostsWithoutTlsFrom(process.env) ?? options.hostsWithoutTls,
    externalPlugins: pluginSettings(pluginDirectory === undefined ? {} : { pluginDirectory }, false),
    userLockout: lockoutSettings(undefined, process.env),
    ui: true,
    seeds: options.seeds,
    sanitized: {
      storage: { type: kept?.storage.kind ?? 'inmem' },
      listeners: [{ type: 'tcp', config: { address: joinAddress(host, port) } }],
    },
    notes: [],
    ...telemetrySettings(undefined, process.env, (caution) => cautions.push(caution)),
    cautions,
  };
}

interface DevKeys {
  readonly unsealKey: string;
  readonly rootToken: string;
}

/**
 * Initialises, unseals, mounts `secret/` and keeps the root token where the command line looks for it. A server that
 * keeps its data keeps its keys beside them.
 *
 * @param listen opens the port. Scripts take that for readiness; if it fails, the stored token is another server's
 */
export async function prepareDevServer(
  node: CofferNode,
  options: DevOptions,
  listen?: () => Promise<void>,
): Promise<DevKeys> {
  const file = options.kept && join(options.kept.folder, 'keys.json');
  const isOld = file !== undefined && (await node.sealStatus()).initialized;
  const keys = isOld ? await unsealAgain(node, file) : await found(node, options);
  if (file !== undefined && !isOld) writeAnew(file, JSON.stringify(keys), 0o600);
  await listen?.();
  if (!options.noStoreToken) storeToken(keys.rootToken);
  if (options.registersPlugins) await node.asRoot((services) => services.externalPlugins.registerAll());
  return keys;
}

/** How long a node may take to lead itself, in milliseconds. */
const LEAD_MS_MAX = 30_000;

/** @throws NodeJS.ErrnoException where the keys are gone */
async function unsealAgain(node: CofferNode, file: string): Promise<DevKeys> {
  const keys = parseJsonFile(readFileSync(file, 'utf8'), file) as DevKeys;
  await node.unseal(new Secret(Buffer.from(keys.unsealKey, 'base64')), '127.0.0.1', false);
  for (let waitedMs = 0; node.ha().role !== 'active' && waitedMs < LEAD_MS_MAX; waitedMs += 100)
    await node.haChange(100);
  return keys;
}

async function found(node: CofferNode, options: DevOptions): Promise<DevKeys> {
  const { keysBase64, rootToken } = await node.initializeForDevelopment(options.rootTokenId);
  if (!options.noKv) {
    await node.asRoot((services) =>
      services.mounts.enable({
        table: 'secret',
        namespace: ROOT_NAMESPACE,
        path: 'secret',
        type: 'kv',
        description: 'key/value secret storage',
        options: { version: options.kvV1 ? '1' : '2' },
      }),
    );
  }
  return { unsealKey: keysBase64[0] ?? '', rootToken };
}

/** The token helper's file, readable by its owner only. */
function storeToken(token: string): void {
  const folder = homedir();
  makeFoldersSync(folder);
  writeAnew(join(folder, '.vault-token'), token, 0o600);
}

const setVariable = (name: string, value: string): string =>
  isWindows
    ? `    PowerShell: $env:${name}='${value}'\n    cmd.exe:    set "${name}=${value}"`
    : `    $ export ${name}='${value}'`;

/** What the operator sees, as Vault prints it. */
export function devBanner(options: DevOptions, unsealKey: string, rootToken: string): string {
  const scheme = options.tls ? 'https' : 'http';
  const address = `${scheme}://${joinAddress(options.host, options.port)}`;
  return [
    options.kept
      ? `WARNING! dev mode is enabled! In this mode, Coffer keeps data and keys in ${options.kept.folder}`
      : 'WARNING! dev mode is enabled! In this mode, Coffer runs entirely in-memory',
    ...(options.noStoreToken
      ? ['and starts unsealed with a single unseal key.']
      : [
          'and starts unsealed with a single unseal key. The root token is already',
          'authenticated to the CLI, so you can immediately begin using Coffer.',
        ]),
    '',
    'You may need to set the following environment variables:',
    '',
    setVariable('VAULT_ADDR', address),
    ...(options.tls ? [setVariable('VAULT_CACERT', options.tls.caFile)] : []),
    '',
    'The unseal key and root token are displayed below in case you want to',
    'seal/unseal Coffer or re-authenticate.',
    '',
    `Unseal Key: ${unsealKey}`,
    `Root Token: ${rootToken}`,
    '',
    'Development mode should NOT be used in production installations!',
    '',
  ].join('\n');
}
