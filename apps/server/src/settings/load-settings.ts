import {
  ConfigError,
  hostsWithoutTlsFrom,
  ignoredProtectionOf,
  loadServerConfig,
  redundancyZoneError,
  upgradeVersionError,
} from '@coffer/config';
import type { ConfigNote, ListenerOpening, RetryJoinConfig, ServerConfig } from '@coffer/config';
import { JoinError, parseDiscovery } from '@coffer/cluster';
import type { Discovery, JoinSource, JoinTarget } from '@coffer/cluster';
import { LOG_LEVELS, parseTruth } from '@coffer/kernel';
import type { LogLevel } from '@coffer/kernel';
import { authorityTimes } from '@coffer/node/cluster-tls';
import { VERSION } from '@coffer/node/version';
import { logFileSettings } from '../logging/log-file.ts';
import { heading } from '../process/heading.ts';
import { swapWarning } from '../process/swap.ts';
import { nodeIdIn } from '../storage/node-id-file.ts';
import { fileText } from './listener-tls.ts';
import { registrationSettings } from './consul-settings.ts';
import { requireStatedTls } from './unstated-tls.ts';
import { podRegistrationSettings } from './kubernetes-settings.ts';
import { lockoutSettings } from './lockout-settings.ts';
import { remoteSettings } from './remote-settings.ts';
import { pluginSettings } from './plugin-settings.ts';
import { sealEntropy, sealSettings } from './seal-settings.ts';
import { telemetrySettings } from './telemetry-settings.ts';
import type { ServerFlags } from './server-flags.ts';
import { DEFAULT_CACHE_BYTES, DEFAULT_LEASE_TTL_SECONDS } from './settings.ts';
import type { RaftSettings, ServerSettings, StorageSettings } from './settings.ts';
import { advertisedAddresses, joinAddress } from './advertised-addresses.ts';
import { auditPlaces } from './audit-places.ts';
import { effectiveCompatibility } from './compatibility-setting.ts';
import { checkFilePermissions } from './file-permissions.ts';
import { listenerSettings } from './listener-settings.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** Vault's names, and ours before them. */
const fromEnvironment = (env: Environment, name: string): string | undefined =>
  env[`COFFER_${name}`] || env[`VAULT_${name}`] || undefined;

/** The log is cut beyond so many entries and bytes that followers no longer need. */
const LOG_ENTRIES_MAX = 20_000;
/** Vault's default, where only `snapshot_threshold` is set. */
const TRAILING_LOGS = 10_000;
const LOG_BYTES_MAX = 64 * 1024 * 1024;
/** Vault's default for the largest entry. */
const ENTRY_BYTES_MAX = 1024 * 1024;

/** The flags that count beside files. */
export type LoadFlags = Pick<ServerFlags, 'configPaths'> &
  Partial<Pick<ServerFlags, 'logLevel' | 'logFormat' | 'logFile' | 'logRotation'>>;

/** @throws ConfigError, FlagError */
export function loadSettings(flags: LoadFlags, env: Environment = process.env): ServerSettings {
  if (flags.configPaths.length === 0)
    throw new ConfigError('server', undefined, 'expected -config=FILE-OR-DIRECTORY, or -dev');
  if (switchOf(env, 'ENABLE_FILE_PERMISSIONS_CHECK')) checkFilePermissions(flags.configPaths);
  const pluginDirectory = env.COFFER_PLUGIN_DIRECTORY;
  const config = { ...(pluginDirectory ? { pluginDirectory } : {}), ...loadServerConfig(flags.configPaths) };
  const addresses = advertisedAddresses(config, env);
  const storage = storageSettings(config, env);
  const logFile = flags.logFile ?? config.logFile;
  requireStatedTls(config, env);
  const notes = config.notes.map(withSwapChecked);
  const cautions = notes.flatMap((note) => cautionOf(note) ?? []);
  const registration =
    config.registration ?? (config.storage.kind === 'consul' ? config.storage.registration : undefined);
  const ignoredProtections = notes.filter(({ isProtection }) => isProtection);
  const seals = sealSettings(config.seals, env, (caution, protection) => {
    cautions.push(caution);
    if (protection) ignoredProtections.push(protection);
  });
  return {
    storage,
    declaredStorageType: config.storage.kind === 'raft' ? config.storage.declaredType : undefined,
    ...(config.podRegistration ? { podRegistration: podRegistrationSettings(config.podRegistration, env) } : {}),
    ...(registration ? { registration: registrationSettings(registration, env) } : {}),
    seals,
    ...(config.entropy ? { entropy: sealEntropy(config.entropy, seals) } : {}),
    wrapsNothing: config.sealWrapDisabled ?? false,
    listeners: config.listeners.map((listener) => listenerSettings(listener, config, storage)),
    opens: config.opens ?? [],
    ...addresses,
    clusterName: config.clusterName,
    authorityTimes: authorityTimes(config.clusterAuthorityTtlSeconds),
    logLevel: logLevelOf(flags, config),
    logFormat: flags.logFormat ?? config.logFormat ?? 'standard',
    ...(logFile === undefined ? {} : { logFile: logFileSettings(logFile, { ...config, ...flags.logRotation }) }),
    defaultLeaseTtlSeconds: config.defaultLeaseTtlSeconds || DEFAULT_LEASE_TTL_SECONDS,
    maxLeaseTtlSeconds: config.maxLeaseTtlSeconds || DEFAULT_LEASE_TTL_SECONDS,
    cacheBytesMax: config.cacheDisabled ? 1 : DEFAULT_CACHE_BYTES,
    rawStorageEndpoint: config.rawStorageEndpoint,
    compatibility: effectiveCompatibility(config, env),
    holdsFormat: switchOf(env, 'HOLD_DATA_FORMAT') ?? config.holdsFormat,
    ...auditPlaces({ ...config, storage, configPaths: flags.configPaths }),
    hostsWithoutTls: hostsWithoutTlsFrom(env) ?? config.hostsWithoutTls,
    namespacesUseNodeIdentity: config.namespacesUseNodeIdentity ?? false,
    externalPlugins: pluginSettings(config, switchOf(env, 'ENABLE_FILE_PERMISSIONS_CHECK') ?? false),
    kmsLibraries: config.kmsLibraries,
    sizeLimits: config.sizeLimits,
    irrevocableLeaseSecondsMax: config.irrevocableLeaseSecondsMax,
    userLockout: lockoutSettings(config.userLockout, env),
    ...telemetrySettings(config.telemetry, env, (caution) => cautions.push(caution)),
    ui: switchOf(env, 'UI') ?? config.ui,
    seeds: config.seeds,
    sanitized: sanitized(config, addresses.apiAddress, addresses.clusterAddress),
    notes: notesOf(notes),
    cautions,
    ignoredProtections,
    ...(config.pidFile === undefined ? {} : { pidFile: config.pidFile }),
  };
}

/** The level that flags or files ask for, read anew at SIGHUP. @throws ConfigError */
export function logLevelOf(flags: LoadFlags, config = loadServerConfig(flags.configPaths)): LogLevel {
  return flags.logLevel ?? levelOf(config.logLevel) ?? 'info';
}

/**
 * The seals as files and environment have them now, read anew at SIGHUP. Nothing else is looked at: a listener whose
 * certificate is not good keeps out no new seal.
 *
 * @param caution is told what an operator should know
 * @throws ConfigError
 */
export function sealsOf(
  { configPaths }: LoadFlags,
  caution: (text: string) => void,
  env: Environment = process.env,
): ServerSettings['seals'] {
  return sealSettings(loadServerConfig(configPaths).seals, env, caution);
}

/** `enable_unauthenticated_access`, read anew at SIGHUP. @throws ConfigError */
export const opensOf = ({ configPaths }: LoadFlags): readonly ListenerOpening[] =>
  loadServerConfig(configPaths).opens ?? [];

function levelOf(text: string | undefined): LogLevel | undefined {
  const lower = text?.toLowerCase();
  return LOG_LEVELS.find((level) => level === (lower === 'warning' ? 'warn' : lower === 'err' ? 'error' : lower));
}

const whereIs = ({ file, position }: ConfigNote): string =>
  `${file}:${String(position.line)}:${String(position.column)}`;

function notesOf(notes: readonly ConfigNote[]): readonly string[] {
  return notes
    .filter((note) => cautionOf(note) === undefined)
    .map(
      (note) => `${whereIs(note)}: "${note.key}" is ignored and not in effect${note.reason ? `: ${note.reason}` : ''}`,
    );
}

/** `disable_mlock = false` asks that memory stays off the disk. Without swap it does, although it is never locked. */
function withSwapChecked(note: ConfigNote): ConfigNote {
  if (note.key !== 'disable_mlock' || note.kind === 'unknown' || swapWarning() === undefined) return note;
  return { ...note, isProtection: true, reason: 'memory is never locked: turn swap off, or remove it' };
}

/** What an operator must not overlook: a misspelt setting, or a protection. */
function cautionOf(note: ConfigNote): string | undefined {
  if (note.isProtection) return ignoredProtectionOf(note).message;
  return note.kind === 'unknown' ? `${whereIs(note)}: unknown configuration key "${note.key}" was ignored` : undefined;
}

/** Where data is kept. Nothing is made or opened. @throws ConfigError */
export function storageSettings(
  { storage, haStorage }: Pick<ServerConfig, 'storage' | 'haStorage'>,
  env: Environment,
): StorageSettings {
  if (storage.kind === 'inmem') return storage;
  if (storage.kind !== 'raft') return remoteSettings(storage, haStorage, env);
  const path = fromEnvironment(env, 'RAFT_PATH') ?? storage.path;
  const nodeId = fromEnvironment(env, 'RAFT_NODE_ID') ?? storage.nodeId;
  return {
    kind: 'raft',
    path,
    ...(nodeId === undefined ? { nodeId: nodeIdIn(path), isNamedByFolder: true } : { nodeId }),
    performanceMultiplier: storage.performanceMultiplier,
    retryJoin: storage.retryJoin.map(joinSourceOf),
    joinsAsNonVoter: fromEnvironment(env, 'RAFT_RETRY_JOIN_AS_NON_VOTER') === 'true' || storage.joinAsNonVoter,
    ...autopilotTraits(storage, env),
    logEntriesMax: logEntriesOf(storage.trailingLogs, storage.snapshotThreshold),
    logBytesMax: LOG_BYTES_MAX,
    reserveBytes: storage.minFreeSpace,
    entryBytesMax: storage.maxEntrySize ?? ENTRY_BYTES_MAX,
  };
}

type AutopilotTraits = Pick<RaftSettings, 'redundancyZone' | 'upgradeVersion'>;

/** The environment goes first: where all nodes share a file, their zones differ. */
function autopilotTraits(configured: AutopilotTraits, env: Environment): AutopilotTraits {
  const zone = checkedEnvironment(env, 'RAFT_REDUNDANCY_ZONE', redundancyZoneError) ?? configured.redundancyZone;
  const version = checkedEnvironment(env, 'RAFT_UPGRADE_VERSION', upgradeVersionError) ?? configured.upgradeVersion;
  return {
    ...(zone === undefined ? {} : { redundancyZone: zone }),
    ...(version === undefined ? {} : { upgradeVersion: version }),
  };
}

/** @throws ConfigError */
function switchOf(env: Environment, name: string): boolean | undefined {
  const errorOf = (text: string): string | undefined =>
    parseTruth(text) === undefined ? 'expected true or false' : undefined;
  return parseTruth(checkedEnvironment(env, name, errorOf) ?? '');
}

/** @throws ConfigError */
function checkedEnvironment(
  env: Environment,
  name: string,
  errorOf: (text: string) => string | undefined,
): string | undefined {
  const text = fromEnvironment(env, name);
  const error = text === undefined ? undefined : errorOf(text);
  if (error !== undefined) {
    throw new ConfigError(
      `environment variable ${env[`COFFER_${name}`] ? 'COFFER' : 'VAULT'}_${name}`,
      undefined,
      error,
    );
  }
  return text;
}

/**
 * How long the log may get. In Vault it is cut to `trailing_logs` whenever it has grown by `snapshot_threshold`; here
 * it is cut bit by bit, and never longer than both together.
 */
function logEntriesOf(trailingLogs: number | undefined, snapshotThreshold: number | undefined): number {
  if (!trailingLogs && !snapshotThreshold) return LOG_ENTRIES_MAX;
  return (trailingLogs || TRAILING_LOGS) + (snapshotThreshold ?? 0);
}

function joinSourceOf(config: RetryJoinConfig): JoinSource {
  const target = tlsOfTarget(config);
  const { leaderApiAddr, autoJoin } = config;
  if (autoJoin === undefined) {
    return { kind: 'address', target: { ...target, leaderApiAddress: leaderApiAddr ?? '' } };
  }
  const { scheme, port } = autoJoin;
  return { kind: 'discover', discover: discoveryOf(autoJoin), scheme, port, target };
}

/** @throws ConfigError, which says where the mistake is */
export function discoveryOf({ text, file, at }: NonNullable<RetryJoinConfig['autoJoin']>): Discovery {
  try {
    return parseDiscovery(text);
  } catch (error) {
    if (error instanceof JoinError) throw new ConfigError(file, at, error.message);
    throw error;
  }
}

function tlsOfTarget(target: RetryJoinConfig): Omit<JoinTarget, 'leaderApiAddress'> {
  const caCertificate = target.caCert ?? fileText(target.caCertFile, 'leader_ca_cert_file');
  const clientCertificate = target.clientCert ?? fileText(target.clientCertFile, 'leader_client_cert_file');
  const clientKey = target.clientKey ?? fileText(target.clientKeyFile, 'leader_client_key_file');
  return {
    ...(caCertificate === undefined ? {} : { caCertificate }),
    ...(clientCertificate === undefined ? {} : { clientCertificate }),
    ...(clientKey === undefined ? {} : { clientKey }),
    ...(target.tlsServername === undefined ? {} : { tlsServerName: target.tlsServername }),
  };
}

/** Addresses and switches; no path of a key, no secret. */
function sanitized(
  config: ServerConfig,
  apiAddress: string,
  clusterAddress: string,
): Readonly<Record<string, unknown>> {
  return {
    api_addr: apiAddress,
    cluster_addr: clusterAddress,
    cluster_name: config.clusterName ?? '',
    default_lease_ttl: config.defaultLeaseTtlSeconds ?? 0,
    max_lease_ttl: config.maxLeaseTtlSeconds ?? 0,
    disable_cache: config.cacheDisabled,
    enable_ui: config.ui,
    enable_response_header_hostname: config.sendsHostname ?? false,
    enable_response_header_raft_node_id: config.sendsNodeId ?? false,
    remove_irrevocable_lease_after: config.irrevocableLeaseSecondsMax ?? 0,
    log_level: config.logLevel ?? '',
    log_format: config.logFormat ?? '',
    raw_storage_endpoint: config.rawStorageEndpoint,
    storage: { type: config.storage.kind },
    ...(config.haStorage ? { ha_storage: { type: config.haStorage.kind } } : {}),
    ...(config.seals.length === 0 ? {} : { seals: config.seals.map(({ type, disabled }) => ({ type, disabled })) }),
    listeners: config.listeners.map(({ address, tls, socket }) => ({
      type: socket ? 'unix' : 'tcp',
      config: { address, tls_disable: tls === undefined },
    })),
  };
}

function describeStorage(storage: StorageSettings): string {
  if (storage.kind !== 'remote') return storage.kind === 'raft' ? 'raft (HA available)' : 'inmem';
  const { data, lock } = storage;
  if (!lock) return `${data.kind} (HA disabled)`;
  return lock === data ? `${data.kind} (HA available)` : `${data.kind} (HA by ${lock.kind})`;
}

/** What the operator sees before the log begins. */
export function describeSettings(settings: ServerSettings): string {
  const rows: readonly (readonly [string, string])[] = [
    ['Api Address', settings.apiAddress],
    ['Cluster Address', settings.clusterAddress],
    ...settings.listeners.map(({ listener }, index): readonly [string, string] => [
      `Listener ${String(index + 1)}`,
      listener.socket
        ? `unix (addr: "${listener.socket.path}")`
        : `tcp (addr: "${joinAddress(listener.host, listener.port)}", tls: "${listener.tls ? 'enabled' : 'disabled'}")`,
    ]),
    ['Log Level', settings.logLevel],
    ['Node.js', process.versions.node],
    ['OpenSSL', process.versions.openssl],
    ['Storage', describeStorage(settings.storage)],
    ...settings.seals.map(({ name, type, disabled }): readonly [string, string] => [
      disabled ? 'Old Seal' : 'Seal',
      name === type ? type : `${type} (name: "${name}")`,
    ]),
    ['Version', `Coffer v${VERSION}`],
  ];
  const width = Math.max(...rows.map(([name]) => name.length));
  return [heading('configuration:'), ...rows.map(([name, value]) => `${name.padStart(width)}: ${value}`), ''].join(
    '\n',
  );
}
