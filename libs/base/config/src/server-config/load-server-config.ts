import { isAbsolute, parse, resolve } from 'node:path';
import { ConfigError, parseHclOrJson } from '@coffer/hcl';
import { readHostsWithoutTls } from './hosts-without-tls.ts';
import { filesOf, parseFile } from './config-files.ts';
import type { ParsedFile } from './config-files.ts';
import { TOP_NOT_IN_EFFECT } from './known-members.ts';
import type { SeedRequest } from './initialize-config.ts';
import { withScheme } from './address-template.ts';
import { ADDRESSES_IN_STORAGE, readAddresses } from './read-addresses.ts';
import { readInitialize } from './read-initialize.ts';
import { readKmsLibraries } from './read-kms-libraries.ts';
import { optional, readListener } from './read-listener.ts';
import { readPluginFiles } from './read-plugin-files.ts';
import { readStorage } from './read-storage.ts';
import { checkSeals, readEntropy, readSeals } from './read-seals.ts';
import { readRegistration } from './read-registration.ts';
import { readTelemetry } from './read-telemetry.ts';
import { readUserLockout } from './read-user-lockout.ts';
import { BlockReader } from './reader.ts';
import type { Block, ConfigNote } from './reader.ts';
import { readHaStorage, refuseContradiction } from './read-remote-storage.ts';
import { readSizeLimits } from './read-size-limits.ts';
import { readSwitches } from './read-switches.ts';
import type { HaStorageConfig, ListenerConfig, SealStanza, ServerConfig, StorageConfig } from './server-config.ts';
import { COMPATIBILITY_VALUES } from './server-config.ts';

/**
 * Loads files, and of folders all their `.hcl` and `.json` files in the order of their names. They are added up as
 * Vault does it: later texts and storage win, of lease TTLs the longest, a switch is on if any file turns it on,
 * listeners add up. What a file holds, HCL or JSON, is seen by its first character and not by its name.
 *
 * @throws ConfigError with file, line, column and what was expected
 */
export function loadServerConfig(paths: readonly string[]): ServerConfig {
  const files = paths.flatMap(filesOf).map(parseFile);
  if (files.length === 0)
    throw new ConfigError(paths[0] ?? 'configuration', undefined, 'expected at least one configuration file');
  return combine(files);
}

/**
 * Only what files say of a new cluster, for development servers, which have settings of their own.
 *
 * @throws ConfigError
 */
export function loadSeeds(paths: readonly string[]): readonly SeedRequest[] {
  const seeds: SeedRequest[] = [];
  for (const { name, body } of paths.flatMap(filesOf).map(parseFile))
    seeds.push(...readInitialize(name, new BlockReader(name, body), new Set(seeds.map((seed) => seed.name))));
  return seeds;
}

/** `plugin_directory` alone, for a development server. @throws ConfigError */
export const loadPluginDirectory = (paths: readonly string[]): string | undefined =>
  paths
    .flatMap(filesOf)
    .map(parseFile)
    .map(({ name, body }) => new BlockReader(name, body).text('plugin_directory'))
    .findLast(Boolean);

/** `database_hosts_without_tls` alone, for a development server. @throws ConfigError */
export const loadHostsWithoutTls = (paths: readonly string[]): readonly string[] | undefined =>
  paths
    .flatMap(filesOf)
    .map(parseFile)
    .map(({ name, body }) => readHostsWithoutTls(new BlockReader(name, body)))
    .findLast(Boolean);

/** The `kms_library` blocks alone, for a development server. @throws ConfigError */
export function loadKmsLibraries(paths: readonly string[]): ServerConfig['kmsLibraries'] {
  let libraries: ServerConfig['kmsLibraries'];
  for (const { name, body } of paths.flatMap(filesOf).map(parseFile))
    libraries = readKmsLibraries(name, new BlockReader(name, body), libraries).kmsLibraries ?? libraries;
  return libraries;
}

/** The same from texts, by name. @throws ConfigError */
export function parseServerConfig(text: string, name = 'configuration'): ServerConfig {
  return combine([{ name, body: parseHclOrJson(text, name) }]);
}

type TopLevel = Omit<ServerConfig, 'storage' | 'seals' | 'listeners' | 'seeds' | 'notes'>;

function combine(files: readonly ParsedFile[]): ServerConfig {
  const notes: ConfigNote[] = [];
  const listeners: ListenerConfig[] = [];
  const seeds: SeedRequest[] = [];
  let storage: StorageConfig | undefined;
  let haStorage: HaStorageConfig | undefined;
  const seals: SealStanza[] = [];
  let takesSeveral = false;
  let top: TopLevel = { ui: false, cacheDisabled: false, rawStorageEndpoint: false };
  for (const { name, body } of files) {
    const reader = new BlockReader(name, body);
    const found = storageBlock(reader);
    if (found) {
      const read = readStorage(name, found.type, found.body, found.at);
      storage = read.storage;
      notes.push(...read.notes.filter(isNoAddress));
    }
    const elected = haStorageBlock(reader);
    if (elected) {
      const read = readHaStorage(name, elected);
      haStorage = read.haStorage;
      notes.push(...read.notes.filter(isNoAddress));
    }
    for (const block of reader.typedBlocks('listener')) {
      const read = readListener(name, block.type, block.body, block.at);
      listeners.push(read.listener);
      notes.push(...read.notes);
    }
    seeds.push(...readInitialize(name, reader, new Set(seeds.map((seed) => seed.name))));
    seals.push(...readSeals(name, reader));
    takesSeveral = (reader.bool('enable_multiseal') ?? false) || takesSeveral;
    const telemetry = readTelemetry(name, reader);
    const lockout = readUserLockout(name, reader);
    const { notes: notesOfRegistration, ...registration } = readRegistration(name, reader);
    const { notes: notesOfSwitches, ...switches } = readSwitches(reader);
    const { notes: notesOfPlugins, ...pluginFiles } = readPluginFiles(reader);
    const { notes: notesOfLibraries, ...libraries } = readKmsLibraries(name, reader, top.kmsLibraries);
    const advertising = elected ?? found;
    top = merge(top, {
      ...readAddresses(reader, advertising && new BlockReader(name, advertising.body)),
      ...readTop(reader),
      ...switches,
      ...readSizeLimits(reader, top.sizeLimits),
      ...pluginFiles,
      ...libraries,
      ...optional('telemetry', telemetry.telemetry),
      ...registration,
      ...(reader.has('user_lockout') ? { userLockout: { ...top.userLockout, ...lockout.byType } } : {}),
      ...optional('entropy', readEntropy(name, reader)),
    });
    notes.push(...telemetry.notes, ...lockout.notes, ...notesOfRegistration, ...notesOfSwitches, ...notesOfPlugins);
    notes.push(...notesOfLibraries, ...reader.notInEffect(TOP_NOT_IN_EFFECT));
    // Memory is never locked here: only the wish to do it has no effect.
    if (reader.bool('disable_mlock') === false) notes.push(...reader.notInEffect({ disable_mlock: 'bool' }));
    if (reader.has('storage')) notes.push(...reader.notInEffect({ backend: 'block' }));
    notes.push(...reader.rest());
  }
  const file = files[0]?.name ?? 'configuration';
  if (!storage)
    throw new ConfigError(file, undefined, 'expected a storage block, such as storage "raft" { path = "…" }');
  if (listeners.length === 0) throw new ConfigError(file, undefined, 'expected a listener block: listener "tcp" { … }');
  if (haStorage) refuseContradiction(storage, haStorage);
  checkSeals(seals, takesSeveral);
  if (top.apiAddr) top = { ...top, apiAddr: withScheme(top.apiAddr, schemeOf(listeners)) };
  return { ...top, seals, storage, ...optional('haStorage', haStorage), listeners, seeds, notes };
}

const isNoAddress = ({ key }: ConfigNote): boolean => !ADDRESSES_IN_STORAGE.includes(key);

function haStorageBlock(reader: BlockReader): Block | undefined {
  const [first, second] = reader.typedBlocks(reader.has('ha_storage') ? 'ha_storage' : 'ha_backend');
  if (second) throw reader.error(second.at, 'expected one ha_storage block only');
  return first;
}

/** `backend` is the older name. Vault's container sets both: then the newer one counts. */
function storageBlock(reader: BlockReader): Block | undefined {
  const [first, second] = reader.typedBlocks(reader.has('storage') ? 'storage' : 'backend');
  if (second) throw reader.error(second.at, 'expected one storage block only');
  return first;
}

const ANY = { min: 0, max: Number.MAX_SAFE_INTEGER };

function readTop(reader: BlockReader): Partial<TopLevel> {
  return {
    ...optional('clusterName', reader.text('cluster_name')),
    ...optional('clusterAuthorityTtlSeconds', readAuthorityTtl(reader)),
    ...optional('ui', reader.bool('ui')),
    ...optional('logLevel', readWord(reader, 'log_level', LOG_LEVEL_WORDS)),
    ...optional('logFormat', readWord(reader, 'log_format', ['standard', 'json'] as const)),
    ...optional('logFile', reader.text('log_file') || undefined),
    ...optional('logRotateBytes', reader.int('log_rotate_bytes', ANY)),
    ...optional('logRotateSeconds', reader.duration('log_rotate_duration')),
    ...optional('logRotateMaxFiles', reader.int('log_rotate_max_files', { min: -1, max: ANY.max })),
    ...optional('defaultLeaseTtlSeconds', reader.duration('default_lease_ttl')),
    ...optional('maxLeaseTtlSeconds', reader.duration('max_lease_ttl')),
    ...optional('maxRequestDurationSeconds', reader.duration('default_max_request_duration')),
    ...optional('cacheDisabled', reader.bool('disable_cache')),
    ...optional('sealWrapDisabled', reader.bool('disable_sealwrap')),
    ...optional('rawStorageEndpoint', reader.bool('raw_storage_endpoint')),
    ...optional('compatibility', reader.word('compatibility', COMPATIBILITY_VALUES)),
    ...optional('holdsFormat', reader.bool('hold_data_format')),
    ...optional('reportedVersion', reader.text('reported_version')),
    ...optional('pidFile', reader.text('pid_file')),
    ...optional('pluginDirectory', reader.text('plugin_directory')),
    ...optional('pluginTmpdir', reader.text('plugin_tmpdir')),
    ...optional('auditLogFolders', readLogFolders(reader)),
    ...optional('hostsWithoutTls', readHostsWithoutTls(reader)),
    ...optional('namespacesUseNodeIdentity', reader.bool('namespaces_use_node_identity')),
  };
}

const schemeOf = (listeners: readonly ListenerConfig[]): 'http' | 'https' =>
  listeners.find(({ socket }) => !socket)?.tls ? 'https' : 'http';

function readLogFolders(reader: BlockReader): readonly string[] | undefined {
  const name = 'audit_log_folders';
  const folders = reader.texts(name);
  if (folders?.some((folder) => !isAbsolute(folder) || resolve(folder) === parse(folder).root))
    throw reader.error(reader.position(name), `${name}: expected absolute directory paths, such as "/var/log"`);
  return folders;
}

/** Shorter than its steps take, a succession would never end. */
const AUTHORITY_TTL_SECONDS_MIN = 5;
/** Authorities are made for 30 years. */
const AUTHORITY_TTL_SECONDS_MAX = 10 * 365 * 86_400;

function readAuthorityTtl(reader: BlockReader): number | undefined {
  const name = 'cluster_authority_ttl';
  const seconds = reader.duration(name);
  if (seconds === undefined) return undefined;
  if (seconds < AUTHORITY_TTL_SECONDS_MIN || seconds > AUTHORITY_TTL_SECONDS_MAX)
    throw reader.error(reader.position(name), `${name}: expected "5s" to "87600h"`);
  return seconds;
}

const LOG_LEVEL_WORDS = ['trace', 'debug', 'info', 'notice', 'warn', 'warning', 'error', 'err', 'off'] as const;

/** '' and "unspecified" are as good as nothing. */
function readWord<W extends string>(reader: BlockReader, name: string, words: readonly W[]): W | undefined {
  return ['', 'unspecified'].includes(reader.text(name)?.trim() ?? '') ? undefined : reader.word(name, words);
}

/** By Vault's rules; see `loadServerConfig`. */
function merge(before: TopLevel, later: Partial<TopLevel>): TopLevel {
  const longest = (name: 'defaultLeaseTtlSeconds' | 'maxLeaseTtlSeconds'): number | undefined => {
    const found = [before[name], later[name]].filter((seconds) => seconds !== undefined);
    return found.length > 0 ? Math.max(...found) : undefined;
  };
  const texts = Object.fromEntries(Object.entries(later).filter(([, value]) => value !== ''));
  return {
    ...before,
    ...(texts as Partial<TopLevel>),
    ui: before.ui || (later.ui ?? false),
    cacheDisabled: before.cacheDisabled || (later.cacheDisabled ?? false),
    rawStorageEndpoint: before.rawStorageEndpoint || (later.rawStorageEndpoint ?? false),
    ...(before.namespacesUseNodeIdentity ? { namespacesUseNodeIdentity: true } : {}),
    ...(before.sealWrapDisabled ? { sealWrapDisabled: true } : {}),
    ...optional('defaultLeaseTtlSeconds', longest('defaultLeaseTtlSeconds')),
    ...optional('maxLeaseTtlSeconds', longest('maxLeaseTtlSeconds')),
  };
}
