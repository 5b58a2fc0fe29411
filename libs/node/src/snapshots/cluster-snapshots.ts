import { createReadStream } from 'node:fs';
import { open, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { SnapshotLookup } from '@coffer/cluster';
import { makeFolders } from '@coffer/kernel';
import { BarrierError, REQUIRED_BARRIER_KEYS } from '@coffer/barrier';
import type { RecordDecrypter, SealKey, StoredKeys } from '@coffer/barrier';
import type { RaftNode, StateRecord } from '@coffer/cluster';
import { EMPTY } from '@coffer/core-scheduler';
import type { RestoreOptions, RestoreResult, SnapshotOperations, SnapshotSchedules } from '@coffer/core-system';
import type { SnapshotReader } from '@coffer/core-secrets';
import type { Clock, Log, Random } from '@coffer/kernel';
import { RESTORE_HOLD_KEY, TAKEOVER_PENDING_KEY } from '@coffer/replication';
import type { Records } from '@coffer/replication';
import { RequestError, badRequest, invalidField } from '@coffer/sdk';
import { ArchiveError, readArchive, stateFormat, writeArchive } from '@coffer/snapshot';
import { StorageError } from '@coffer/storage';
import type { FormatKeeper } from '../format-keeper.ts';
import { requireIntact } from '../integrity/decrypt-records.ts';
import { DECRYPTION_DUE_KEY } from '../integrity/decryption-check.ts';
import { REPLACED_KEY } from '../replication/site-records.ts';
import { NO_RECORDS, isRecordKey, ownerOf, readRecords } from '../replication/stored-records.ts';
import { COMPATIBILITY_RECORD } from '../upgrade/compatibility-guard.ts';
import { RESTORE_MARK } from './restoring.ts';
import { siteRelationOf } from './site-relation.ts';
import type { SiteRelation } from './site-relation.ts';
import type { ReceivedSnapshot } from './site-restore.ts';
import { SnapshotKeys } from './snapshot-keys.ts';
import { decryptArchive } from './decrypt-archive.ts';
import { knownFormat } from './known-format.ts';
import { LocalStore } from './local-store.ts';
import { copyAsFrames, encodeEntries, measureEntries, recordsOf } from './state-layouts.ts';
import { withFirstChunk } from './with-first-chunk.ts';
import { SnapshotScheduler } from './snapshot-scheduler.ts';
import type { ScheduleFigures } from './snapshot-scheduler.ts';
import type { ScheduleStorage } from './unverified-snapshots.ts';
import { AWAITS_TAKEOVER } from './takeover-warning.ts';

/** What the node has to do with its snapshots. */
export interface RestorableNode {
  /** Encrypts and decrypts the sums of archives; undefined while sealed. */
  readonly sealKey: () => SealKey | undefined;
  /** See `SealManager.openSnapshotSums`. */
  readonly openSums: (state: StoredKeys | undefined, sealed: Uint8Array) => Uint8Array;
  /** Does what belongs before and after a restore; resolves when this node serves that state, or has sealed itself. */
  readonly restoring: (snapshot: ReceivedSnapshot) => Promise<RestoreResult>;
  /** The id of the cluster whose state is served: another one than the node's after a restore of its snapshot. */
  readonly stateCluster: () => string | undefined;
  readonly replication: () => Records;
  readonly formats: Pick<FormatKeeper, 'current' | 'require'>;
  readonly decrypter: RecordDecrypter;
  /** The values of records of a state with these keys. @throws BarrierError */
  readonly decrypt: (
    state: StoredKeys | undefined,
    records: ReadonlyMap<string, Uint8Array>,
  ) => Promise<ReadonlyMap<string, Uint8Array>>;
}

export interface ClusterSnapshotsDeps extends RestorableNode {
  readonly raft: RaftNode;
  /** Where a received state lies until it is in the log; encrypted, as it is in the store. */
  readonly folder: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/**
 * A restore needs its size on the disk for what was received, once more for the state beside the present one, and some
 * for the log: it takes no state larger than this part of what is free.
 */
export const PART_OF_FREE_SPACE = 1 / 3;
/** What is taken out of a snapshot is held in memory. */
const RECORDS_BYTES_MAX = 64 << 20;

const ON_HOLD =
  'The cluster is in quarantine: it revokes no leases, rotates no credentials, and sends no webhooks or scheduled ' +
  'snapshots until "operator raft snapshot release-hold". sys/health returns 472 meanwhile.';

interface ReceivedState extends Pick<ReceivedSnapshot, 'meta' | 'keys' | 'compatibilityRecord' | 'replacementMark'> {
  /** Those that `readRecords` reads, as they are stored. */
  readonly replicationRecords: ReadonlyMap<string, Uint8Array>;
}

/** Snapshots by hand and by themselves. */
export interface NodeSnapshots extends SnapshotOperations, SnapshotReader {
  readonly schedules: SnapshotSchedules & {
    /** The node is active. */
    start(storage: ScheduleStorage): void;
    stop(): void;
    readonly isPaused: SnapshotScheduler['isPaused'];
    names(): Promise<readonly string[]>;
    readonly figures: ScheduleFigures;
    failingNames(): Promise<readonly string[]>;
  };
}

/** Archives of the cluster's state, and back. */
export class ClusterSnapshots implements NodeSnapshots {
  readonly schedules: SnapshotScheduler;
  readonly #deps: ClusterSnapshotsDeps;
  #restoring = false;

  constructor(deps: ClusterSnapshotsDeps) {
    this.#deps = deps;
    // What a crash in the middle of a restore left.
    rm(deps.folder, { recursive: true, force: true }).catch((error: unknown) =>
      deps.log.warn('failed to remove the temporary files of a restore', { error }),
    );
    this.schedules = new SnapshotScheduler({
      clock: deps.clock,
      log: deps.log,
      save: () => this.save(),
      verify: (archive) => this.verify(archive),
      openStore: async ({ pathPrefix, target }) => {
        if (target.kind === 'local') return new LocalStore(pathPrefix);
        if (target.kind === 'azure-blob')
          return new (await import('./azure-blob-store.ts')).AzureBlobStore(target, pathPrefix);
        if (target.kind === 'google-gcs') return new (await import('./gcs-store.ts')).GcsStore(target, pathPrefix);
        const { S3Store } = await import('./s3-store.ts');
        return new S3Store(target, pathPrefix);
      },
      cluster: () => ownerOf(deps.replication()) ?? deps.raft.clusterId() ?? '',
      stateCluster: deps.stateCluster,
    });
  }

  save(): Promise<AsyncIterable<Uint8Array>> {
    return withFirstChunk(this.#archive());
  }

  async *#archive(): AsyncGenerator<Uint8Array> {
    const { raft, clock, formats } = this.#deps;
    const sealKey = this.#sealKey();
    const formatBefore = await formats.current();
    const snapshot = await raft.snapshot();
    try {
      // It may have risen meanwhile, or fallen by a restore.
      const format = Math.max(formatBefore, await formats.current());
      const { index, term, clusterId, peers } = snapshot;
      const servers = peers.map(({ nodeId, address, voter }) => {
        return { Suffrage: voter ? (0 as const) : (1 as const), ID: nodeId, Address: address };
      });
      yield* writeArchive({
        meta: {
          ID: `${String(term)}-${String(index)}-${String(clock.nowMs())}`,
          Index: index,
          Term: term,
          Configuration: { Servers: servers },
          Format: stateFormat(format),
          Layout: 'entries',
          ClusterID: clusterId,
        },
        // This pass also verifies the state, so damage fails the request before any of the archive is sent.
        stateBytes: await measureEntries(snapshot.pages()),
        contents: encodeEntries(snapshot.pages()),
        seal: (sums) => sealKey.encrypt(sums),
        nowMs: clock.nowMs(),
      });
    } finally {
      await snapshot.close();
    }
  }

  /** Checks and decrypts an archive of the present state. @throws ArchiveError, StorageError, BarrierError */
  async verify(archive: AsyncIterable<Uint8Array>): Promise<void> {
    const { report } = await decryptArchive(archive, this.#deps.decrypter, this.#sealKey());
    requireIntact(report, 'the snapshot', this.#deps.log);
    if (report.notChecked > 0)
      throw new BarrierError('unopened', `no configured seal decrypts ${String(report.notChecked)} records`);
  }

  async recordsIn(
    archive: AsyncIterable<Uint8Array>,
    isWanted: (key: string) => boolean,
    keep: (bytes: number) => void,
  ): Promise<ReadonlyMap<string, Uint8Array>> {
    const stored = new Map<string, Uint8Array>();
    const keys = new SnapshotKeys();
    let bytes = 0;
    try {
      await readArchive(archive, {
        stateBytesMax: Number.POSITIVE_INFINITY,
        state: async (contents, meta) => {
          knownFormat(meta.Format);
          for await (const page of recordsOf(contents, meta)) {
            keys.collect(page);
            for (const [key, value] of page) {
              if (!isWanted(key)) continue;
              const recordBytes = key.length + value.length;
              bytes += recordBytes;
              if (bytes > RECORDS_BYTES_MAX)
                throw new RequestError(
                  'too-large',
                  'the requested data in the snapshot is too large for one request: use a narrower path',
                );
              keep(recordBytes);
              stored.set(key, value);
            }
          }
        },
        unseal: (sealed) => this.#deps.openSums(keys.stored, sealed),
      });
      return await this.#deps.decrypt(keys.stored, stored);
    } catch (error) {
      throw recoveryError(error);
    }
  }

  async restore(
    archive: AsyncIterable<Uint8Array>,
    force: boolean,
    {
      hold = false,
      takeOver = false,
      skipSealCheck = false,
      repeatRevocations = true,
      isDryRun = false,
      callerAccessor,
    }: RestoreOptions = {},
  ): Promise<RestoreResult> {
    // Only a release ends a hold: the next snapshot of a drill has production's credentials too.
    const mustHold = (): boolean => hold || this.#deps.replication().isHeld === true;
    if (takeOver && mustHold())
      throw invalidField(
        'take_over',
        'a cluster in quarantine cannot take over. Leave it out, and run "operator raft snapshot release-hold"',
      );
    if (this.#restoring) throw badRequest('another snapshot is being restored, or checked in a dry run');
    this.#restoring = true;
    const { folder, log, raft, random, restoring } = this.#deps;
    try {
      await rm(folder, { recursive: true, force: true });
      await makeFolders(folder, 0o700);
      const file = join(folder, `${random.uuid()}.state`);
      const received = await this.#receive(archive, force, file);
      const id = received.meta.ID;
      const isHeld = mustHold();
      const relation = await this.#relationTo(received);
      const awaitsTakeover = !takeOver && (!relation.isOwn || received.replicationRecords.has(TAKEOVER_PENDING_KEY));
      const marks: StateRecord[] = [RESTORE_MARK, [DECRYPTION_DUE_KEY, EMPTY]];
      if (isHeld) marks.push([RESTORE_HOLD_KEY, EMPTY]);
      if (awaitsTakeover) marks.push([TAKEOVER_PENDING_KEY, EMPTY]);
      const install: ReceivedSnapshot['install'] = (kept, isOmitted) =>
        raft.restore(
          () => contentsOf(file),
          REQUIRED_BARRIER_KEYS,
          [...kept, ...marks],
          (key) => key === RESTORE_HOLD_KEY || key === TAKEOVER_PENDING_KEY || isOmitted?.(key) === true,
        );
      if (!isDryRun) log.warn('restoring a snapshot', { id, force, hold: isHeld });
      const result = await restoring({
        ...received,
        ...relation,
        isForced: force,
        skipSealCheck,
        repeatRevocations,
        callerAccessor,
        pages: () => recordsOf(contentsOf(file), {}),
        lookup: new SnapshotLookup(file),
        install: isDryRun ? undefined : install,
      });
      const warning = [isHeld ? ON_HOLD : awaitsTakeover && AWAITS_TAKEOVER, result.warning].filter(Boolean).join(' ');
      if (!isDryRun) log.warn('restored a snapshot', { id, ...(warning && { warning }) });
      return { ...result, warning };
    } catch (error) {
      throw told(error);
    } finally {
      this.#restoring = false;
      await rm(folder, { recursive: true, force: true });
    }
  }

  /** Puts the archive's state into a file, once all of it is verified. */
  async #receive(archive: AsyncIterable<Uint8Array>, force: boolean, file: string): Promise<ReceivedState> {
    const { bavail, bsize } = await statfs(this.#deps.folder);
    const keys = new SnapshotKeys();
    const replicationRecords = new Map<string, Uint8Array>();
    let compatibilityRecord: Uint8Array | undefined;
    let replacementMark: Uint8Array | undefined;
    const inspect = (page: readonly StateRecord[]): void => {
      const ofCore = page.filter(([key]) => key.startsWith('core/'));
      keys.collect(ofCore);
      for (const [key, value] of ofCore) {
        if (isRecordKey(key)) replicationRecords.set(key, value);
        if (key === COMPATIBILITY_RECORD) compatibilityRecord ??= value;
        if (key === REPLACED_KEY) replacementMark ??= value;
      }
    };
    const handle = await open(file, 'wx', 0o600);
    try {
      const meta = await readArchive(archive, {
        stateBytesMax: Math.floor(bavail * bsize * PART_OF_FREE_SPACE),
        state: async (contents, described) => {
          await this.#deps.formats.require('the snapshot', knownFormat(described.Format));
          await copyAsFrames(contents, described, { write: (piece) => handle.write(piece), inspect });
        },
        ...(force ? {} : { unseal: (sealed: Uint8Array) => this.#deps.openSums(keys.stored, sealed) }),
      });
      if (!keys.stored) throw badRequest('the snapshot is not from an initialized cluster');
      return { meta, keys: keys.stored, replicationRecords, compatibilityRecord, replacementMark };
    } finally {
      await handle.close();
    }
  }

  async #relationTo({ meta, keys, replicationRecords }: ReceivedState): Promise<SiteRelation> {
    const { decrypt, raft, replication } = this.#deps;
    const storage = { get: (key: string) => replicationRecords.get(key), clusterId: () => meta.ClusterID };
    const getParsed = async <T>(key: string, parse: (bytes: Uint8Array) => T): Promise<T | undefined> => {
      const wanted = new Map(replicationRecords.entries().filter(([one]) => one === key));
      const plaintext = (await decrypt(keys, wanted)).get(key);
      return plaintext && parse(plaintext);
    };
    let saved = NO_RECORDS;
    try {
      saved = await readRecords(storage, { sealed: false, getParsed });
    } catch (error) {
      // A snapshot with other keys shares no history with this cluster.
      if (!(error instanceof BarrierError) || error.code === 'sealed') throw error;
    }
    const present = { ...replication(), clusterId: raft.clusterId() };
    return siteRelationOf(present, { ...saved, clusterId: meta.ClusterID }, meta.Index);
  }

  #sealKey(): SealKey {
    const sealKey = this.#deps.sealKey();
    if (!sealKey) throw new RequestError('sealed');
    return sealKey;
  }
}

const contentsOf = (file: string): AsyncIterable<Uint8Array> => createReadStream(file, { highWaterMark: 1 << 20 });

/** For reading single secrets. It must not advise a forced restore, which would replace all data of the cluster. */
function recoveryError(cause: unknown): unknown {
  const refused = (text: string): RequestError => new RequestError('bad-request', text, { cause });
  if (cause instanceof BarrierError && cause.code === 'corrupt')
    return refused('the secrets in the snapshot cannot be decrypted with the keys of this cluster');
  if (cause instanceof BarrierError && cause.code === 'unopened')
    return refused('the secrets are seal-wrapped by a key that is unavailable here: use the cluster that saved them');
  const isSealed = cause instanceof Error && cause.cause instanceof BarrierError && cause.cause.code === 'sealed';
  if (cause instanceof ArchiveError && cause.code === 'other-keys' && !isSealed)
    return refused(
      'the snapshot was saved with a different set of unseal keys, and encryption keys that this cluster never had: ' +
        'restore secrets on the cluster that saved it',
    );
  return told(cause);
}

/** What is wrong with an archive is the client's to know; all else goes on as it is. */
function told(error: unknown): unknown {
  if (error instanceof ArchiveError) {
    if (error.cause instanceof BarrierError && error.cause.code === 'sealed') return error.cause;
    if (error.code === 'too-large') return new RequestError('too-large', error.message, { cause: error });
    return new RequestError('bad-request', error.message, { cause: error });
  }
  if (error instanceof BarrierError && error.code === 'corrupt')
    return new RequestError('bad-request', error.message, { cause: error });
  if (error instanceof StorageError) {
    if (error.code === 'corrupt' || error.code === 'conflict')
      return new RequestError('bad-request', error.message, { cause: error });
    if (error.code === 'too-large') return new RequestError('too-large', error.message, { cause: error });
    return error;
  }
  const { code } = error as { readonly code?: unknown };
  if (code === 'ENOSPC') return new RequestError('internal', 'the disk of the active node is full', { cause: error });
  return error;
}
