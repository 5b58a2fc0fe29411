import { ConfigError, loadMigrateConfig, refuseIgnoredProtections } from '@coffer/config';
import type { MigrateConfig, StorageConfig } from '@coffer/config';
import { LOG_LEVELS, systemClock, systemRandom } from '@coffer/kernel';
import type { Log, LogLevel } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { WriteOp } from '@coffer/storage';
import { requireStatedTls } from '../settings/unstated-tls.ts';
import { stayAlive } from '../process/stay-alive.ts';
import { LineLog } from '../logging/line-log.ts';
import { LogLevels } from '../logging/log-levels.ts';
import { copyKeys, isEmpty, removeKeys, verifyKeys, writeTo } from './copy-keys.ts';
import { MIGRATION_KEY, encodeMarker, readMarker } from './marker.ts';
import type { MigrationMarker } from './marker.ts';
import { openEnd } from './open-end.ts';
import type { MigrationEnd } from './open-end.ts';
import { keepFilesPrivate } from '../process/private-files.ts';
import { refuseEndingHold } from './restore-hold.ts';
import { workAsOwner } from './work-as-owner.ts';

export interface MigrateOptions {
  /** File with `storage_source` and `storage_destination`. */
  readonly config: string;
  /** Copies from this key on; all keys, or what an earlier run has left, if undefined. */
  readonly start: string | undefined;
  /** Gives up a migration that was begun. */
  readonly reset: boolean;
  readonly parallelMax: number;
  readonly logLevel: string;
}

/** Compared again after differences were made good: then there are none. */
const PASSES_MAX = 3;
const TOLD_EVERY_KEYS = 10_000;

const say = (text: string): void => void process.stdout.write(`${text}\n`);

/**
 * `coffer operator migrate`: moves all data from one storage to another, while no server runs. It can be stopped at any
 * moment and run again.
 *
 * @returns the exit code: 0, or 1 with what went wrong on standard error
 */
export async function runMigrate(options: MigrateOptions): Promise<number> {
  const level = LOG_LEVELS.find((known) => known === options.logLevel.toLowerCase()) ?? 'warn';
  const log = logOf(level);
  keepFilesPrivate();
  try {
    const config = loadMigrateConfig(options.config);
    refuseIgnoredProtections(config.notes);
    for (const storage of [config.source, config.destination]) requireStatedTls({ storage }, {});
    for (const { key, position, file } of config.notes)
      log.warn(`${file}:${String(position.line)}: "${key}" is not used by a migration`);
    if (samePlace(config.source, config.destination))
      throw new StorageError('conflict', 'storage_source and storage_destination are the same storage');
    workAsOwner([config.source, config.destination]);
    await stayAlive(() =>
      withEnds(config, log, async (source, destination) => {
        if (options.reset) return reset(source, destination);
        await refuseEndingHold(source, config.destination);
        return migrate(source, destination, options);
      }),
    );
    return 0;
  } catch (error) {
    if (!(error instanceof ConfigError) && !(error instanceof StorageError)) throw error;
    const what = error instanceof ConfigError ? 'Error loading the configuration' : 'Error migrating';
    process.stderr.write(`${what}: ${error.message}\n`);
    return 1;
  }
}

function logOf(level: LogLevel): Log {
  const sink = (line: string): void => void process.stderr.write(line);
  return new LineLog('migrate', { levels: new LogLevels(level), clock: systemClock, format: 'standard', sink });
}

async function withEnds(
  config: MigrateConfig,
  log: Log,
  work: (source: MigrationEnd, destination: MigrationEnd) => Promise<void>,
): Promise<void> {
  const source = await openEnd(config.source, 'source', config, log.named('source'));
  try {
    const destination = await openEnd(
      config.destination,
      'destination',
      config,
      log.named('destination'),
      source.clusterId,
    );
    try {
      await work(source, destination);
    } finally {
      await destination.close();
    }
  } finally {
    await source.close();
  }
}

async function migrate(source: MigrationEnd, destination: MigrationEnd, options: MigrateOptions): Promise<void> {
  checkPresent(source);
  const marker = await begin(source, destination);
  say(ageOf(source));
  const resumed = marker.after === undefined ? undefined : `${marker.after}\u0000`;
  const start = options.start ?? resumed ?? '';
  if (resumed !== undefined) say('Resuming an earlier migration.');
  let toldOf = 0;
  const copied = await copyKeys(source.backend, destination, marker, {
    start,
    parallelMax: options.parallelMax,
    told: (keys) => {
      if (keys - toldOf < TOLD_EVERY_KEYS) return;
      toldOf = keys;
      say(`Copied ${String(keys)} keys so far.`);
    },
  });
  say(`Copied ${String(copied)} keys; comparing both storages.`);
  const keys = await verify(source, destination, options);
  await end(source, destination);
  say(`Compared ${String(keys)} keys: source and destination are identical.`);
  say('Success! All of the keys have been migrated.');
}

/** @throws StorageError for a folder that is known to lack what its cluster wrote later */
function checkPresent({ outdated }: MigrationEnd): void {
  if (outdated === undefined) return;
  const instead = 'use the directory of the last active node. If none is left, see "How peers.json recovery works"';
  throw new StorageError('conflict', `storage_source lacks the last writes: ${outdated}. Instead, ${instead}`);
}

/** The last write in a source: by its index an operator can tell whether another node has more. */
function ageOf({ backend, lastWrite }: MigrationEnd): string {
  const index = `The last write in storage_source has the index ${String(backend.appliedIndex())}`;
  if (!lastWrite) return `${index}.`;
  const advice = 'If another node of the cluster has a higher index, stop and migrate from its directory.';
  return `${index}; its directory was last written at ${lastWrite.toISOString()}.\n${advice}`;
}

/** Marks both ends, or finds them marked by an earlier run. @throws StorageError where one is in use otherwise */
async function begin(source: MigrationEnd, destination: MigrationEnd): Promise<MigrationMarker> {
  const [atSource, atDestination] = [await readMarker(source.backend), await readMarker(destination.backend)];
  if (atSource && atSource.role !== 'source')
    throw new StorageError('conflict', 'storage_source is the destination of an unfinished migration');
  if (atDestination && atDestination.role !== 'destination')
    throw new StorageError('conflict', 'storage_destination is the source of another migration');
  if (atSource && atDestination && atSource.id !== atDestination.id)
    throw new StorageError(
      'conflict',
      'source and destination are marked by different migrations: cancel them with -reset',
    );
  if (!atDestination && !(await isEmpty(destination.backend)))
    throw new StorageError('conflict', 'storage_destination already has data: it must be empty');
  if (await isEmpty(source.backend)) throw new StorageError('conflict', 'storage_source has no data');
  const id = atDestination?.id ?? atSource?.id ?? systemRandom.uuid();
  if (source.write && !atSource) await mark(source, { id, role: 'source' });
  if (!atDestination) await mark(destination, { id, role: 'destination' });
  return atDestination ?? { id, role: 'destination' };
}

async function verify(
  source: MigrationEnd,
  destination: MigrationEnd,
  { start = '', parallelMax }: { readonly start: string | undefined; readonly parallelMax: number },
): Promise<number> {
  for (let pass = 1; ; pass++) {
    const { keys, different } = await verifyKeys(source.backend, destination, { start, parallelMax });
    if (different === 0) return keys;
    if (pass === PASSES_MAX)
      throw new StorageError(
        'corrupt',
        'verification failed: the destination differs from the source, so the migration is not complete',
      );
    say(`${String(different)} keys were different and were copied again; comparing once more.`);
  }
}

async function end(source: MigrationEnd, destination: MigrationEnd): Promise<void> {
  // The destination last: as long as it is marked, all this can be done again.
  if (source.write) await unmark(source);
  await unmark(destination, await destination.guard?.());
}

async function reset(source: MigrationEnd, destination: MigrationEnd): Promise<void> {
  const [atSource, atDestination] = [await readMarker(source.backend), await readMarker(destination.backend)];
  if (!atSource && !atDestination) {
    say('No migration is in progress.');
    return;
  }
  if (atDestination?.role === 'destination') {
    await removeKeys(destination);
    await unmark(destination);
    say('Removed the copied data from storage_destination.');
  }
  if (atSource?.role === 'source' && source.write) await unmark(source);
  say('Success! The migration was canceled.');
}

const mark = (end: MigrationEnd, marker: MigrationMarker): Promise<void> =>
  writeTo(end, [{ kind: 'put', key: MIGRATION_KEY, value: encodeMarker(marker) }]);

const unmark = (end: MigrationEnd, more: readonly WriteOp[] = []): Promise<void> =>
  writeTo(end, [...more, { kind: 'delete', key: MIGRATION_KEY }]);

function samePlace(left: StorageConfig, right: StorageConfig): boolean {
  if (left.kind === 'raft' && right.kind === 'raft') return left.path === right.path;
  if (left.kind === 'postgresql' && right.kind === 'postgresql')
    return left.connectionUrl === right.connectionUrl && left.table === right.table;
  if (left.kind === 'etcd' && right.kind === 'etcd')
    return String(left.addresses) === String(right.addresses) && left.path === right.path;
  if (left.kind === 'consul' && right.kind === 'consul')
    return left.address === right.address && left.path === right.path;
  if (left.kind === 'dynamodb' && right.kind === 'dynamodb')
    return left.table === right.table && left.region === right.region && left.endpoint === right.endpoint;
  if (left.kind === 'kubernetes' && right.kind === 'kubernetes')
    return left.address === right.address && left.namespace === right.namespace && left.path === right.path;
  return false;
}
