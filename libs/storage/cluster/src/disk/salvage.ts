import { open, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { KEY_BYTES_MAX } from '@coffer/storage';
import { isTable, isWal } from './check-files.ts';
import { decodeChunk } from './chunk.codec.ts';
import { unlessCorrupt } from './corrupt.ts';
import { INTEGRITY_KEY, META_KEY } from './disk-keys.ts';
import { readManifest } from './files/manifest-file.ts';
import { readSynced } from './files/synced-file.ts';
import { missingFile, progressOf } from './files/verify-files.ts';
import { readControlRecords, type ControlRecords } from './integrity/control-records.ts';
import { encodeIntegrity } from './integrity/integrity.codec.ts';
import { loadDisk, type Found } from './load-disk.ts';
import { CHUNK_KEYS, chunkKey, LogStore } from './log-store.ts';
import { decodeMeta, encodeMeta } from './meta.codec.ts';
import type { Level } from './open-level.ts';
import { readRange } from './read-range.ts';
import { statePrefix } from './state-roots.ts';
import { verifyDatabase } from './state-view.ts';
import { readableVersions, type Version } from './table-file.ts';
import { inspectWal, versionsInBatch } from './wal-file.ts';

/** A control record, a chunk of the log, or a record of a state. Any other key is damaged. */
const VALID_KEY = new RegExp(`^(?:[acip]|l[0-9a-f]{14}|s[01](?:r\\d+)?/.{1,${String(KEY_BYTES_MAX)}})$`, 's');

export interface Salvaged extends Found {
  /** It matches the integrity record, and has every batch that is known to have been synced. */
  readonly isComplete: boolean;
}

/**
 * Fills a new database with the newest version of each record that a damaged one still has. It reads the files itself:
 * LevelDB needs the manifest, may abort, and skips all records up to a key that is out of order.
 *
 * @param lossMarks keys of empty records that are added to a state which is not complete
 * @throws StorageError `corrupt` if too little is left; errors of the file system
 */
export async function salvage(
  folder: string,
  nodeId: string,
  db: Level,
  lossMarks: readonly string[],
): Promise<Salvaged> {
  const names = await readdir(folder);
  const manifest = await readManifest(folder).catch(unlessCorrupt);
  const synced = await readSynced(folder);
  // An obsolete table may hold records whose tombstones are gone.
  const live = manifest && !missingFile(manifest, synced, names) ? manifest.tables : names.filter(isTable);
  await copyNewest(folder, [...live, ...names.filter(isWal)], db);
  const verified = synced && (await verifyNeeded(db, synced.batch).catch(unlessCorrupt));
  const hasWal = names.some(isWal) || (manifest !== undefined && manifest.wal === synced?.emptyWal);
  const isComplete = hasWal && progressOf(synced, names).isCurrent && verified?.expected !== undefined;
  if (!isComplete) await acceptAsFound(db, lossMarks);
  return { ...(await loadDisk(db, nodeId, 0)), isComplete };
}

/**
 * Verifies a database, if need be without the applied log entries, for which the state's digest vouches. The loss of a
 * later entry still shows, as a gap or a missing end. @throws StorageError `corrupt`
 */
async function verifyNeeded(db: Level, batchMin: number): Promise<ControlRecords | undefined> {
  const whole = await verifyDatabase(db, { batchMin }).catch(unlessCorrupt);
  const { meta, expected } = readControlRecords((key) => db.getSync(key), batchMin);
  if (whole || !expected) return whole;
  const { applied, appliedTerm } = meta;
  const cutMeta = encodeMeta({ ...meta, cut: applied, cutTerm: appliedTerm });
  const batch = db.batch().put(META_KEY, cutMeta);
  for await (const chunks of readRange(db, CHUNK_KEYS)) {
    for (const [key, chunk] of chunks) {
      const entries = (await Promise.resolve(chunk).then(decodeChunk).catch(unlessCorrupt)) ?? [];
      const later = entries.filter(({ index }) => index > applied);
      if (later.length > 0 && later.length === entries.length) continue;
      batch.del(key);
      // A chunk that a later leader replaced may have come back.
      if (later[0]?.term === appliedTerm && !db.getSync(chunkKey(applied + 1)))
        new LogStore(() => undefined, applied, appliedTerm).append(later, batch);
    }
  }
  await batch.put(INTEGRITY_KEY, encodeIntegrity({ ...expected, meta: cutMeta })).write({ sync: true });
  return verifyDatabase(db, { batchMin });
}

async function copyNewest(folder: string, names: readonly string[], db: Level): Promise<void> {
  const sequences = new Map<string, bigint>();
  for (const name of names) {
    const batch = db.batch();
    for (const { key: bytes, sequence, value } of await versionsIn(folder, name)) {
      const key = bytes.toString();
      if (!VALID_KEY.test(key) || sequence <= (sequences.get(key) ?? -1n)) continue;
      sequences.set(key, sequence);
      if (value === undefined) batch.del(key);
      else batch.put(key, value);
    }
    await batch.write({ sync: true });
  }
}

/** What can be read of a table or a write-ahead log. */
export async function versionsIn(folder: string, name: string): Promise<readonly Version[]> {
  if (isTable(name)) {
    const file = await open(join(folder, name));
    return readableVersions(file).finally(() => file.close());
  }
  const batches: Buffer[] = [];
  inspectWal(await readFile(join(folder, name)), (batch) => batches.push(batch));
  return batches.flatMap((batch) => [...versionsInBatch(batch)]);
}

/** Drops the integrity record, and all of the log but the entries that follow the applied one without a gap. */
async function acceptAsFound(db: Level, marks: readonly string[]): Promise<void> {
  const meta = decodeMeta(db.getSync(META_KEY) ?? new Uint8Array());
  const log = new LogStore(() => undefined, meta.applied, meta.appliedTerm);
  const batch = db.batch().del(INTEGRITY_KEY);
  for (const key of marks) batch.put(statePrefix(meta.generation, meta.root) + key, new Uint8Array());
  for await (const key of db.keys(CHUNK_KEYS)) batch.del(key);
  for await (const chunks of readRange(db, CHUNK_KEYS)) {
    for (const [, chunk] of chunks) {
      const last = log.lastIndex();
      const entries = (await Promise.resolve(chunk).then(decodeChunk).catch(unlessCorrupt)) ?? [];
      const next = entries.filter(({ index, term }) => index > last && term >= (log.term(last) ?? 0));
      if (next[0]?.index === last + 1) log.append(next, batch);
    }
  }
  const commit = Math.min(meta.commit, log.lastIndex());
  batch.put(META_KEY, encodeMeta({ ...meta, commit, cut: log.cut, cutTerm: log.cutTerm }));
  await batch.write({ sync: true });
}
