import { mkdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { syncPath } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import { isTable, isWal } from '../../disk/check-files.ts';
import { unlessCorrupt } from '../../disk/corrupt.ts';
import { IDENTITY_KEY } from '../../disk/disk-keys.ts';
import { databaseFiles, deleteDatabase, installRebuilt, linkDatabase } from '../../disk/files/database-files.ts';
import { whileLocked } from '../../disk/files/lock-folder.ts';
import { decodeIdentity, type DiskIdentity } from '../../disk/identity.ts';
import { checkOwner } from '../../disk/load-disk.ts';
import { finishRebuild } from '../../disk/open-level.ts';
import { peek } from '../../disk/peek.ts';
import { buildDatabase } from '../../disk/rebuild.ts';
import { salvage } from '../../disk/salvage.ts';
import { folderBytes, freeRoom } from '../storage/disk-sizes.ts';
import { listedPeers } from './peers-file.ts';

/** A new copy of the data needs this many times the size of the old one. */
const ROOM_FACTOR = 1.5;

/** The storage of a stopped node. */
export interface RepairedFolder {
  readonly path: string;
  readonly nodeId: string;
  /** A new directory that takes the old database. Its parent exists. */
  readonly keptPath: string;
}

const refused = (reason: string): StorageError => new StorageError('conflict', reason);

/**
 * Moves a member's database aside, so that it copies the leader's at its next start.
 *
 * @param mustBeSafe throws to refuse. It gets the ID of the node's cluster, unless that is lost
 * @returns false if there was no database
 * @throws StorageError; errors of the file system
 */
export async function emptyFolder(
  folder: RepairedFolder,
  mustBeSafe: (clusterId: string | undefined) => Promise<void>,
): Promise<boolean> {
  const { path, nodeId, keptPath } = folder;
  await finishRebuild(path);
  return whileLocked(path, async () => {
    if ((await databaseFiles(path)).length === 0) return false;
    const identity = await identityIn(path).catch(unlessCorrupt);
    checkOwner(identity, nodeId);
    if (identity?.diverged)
      throw refused(
        'only this node has some acknowledged writes (docs/operations/runbooks.md, "Nodes were rolled back")',
      );
    if ((await stat(dirname(keptPath))).dev === (await stat(path)).dev)
      await mustHaveRoom(path, 'free some space, or name a directory on another volume with -keep-in');
    await mustBeSafe(identity?.clusterId);
    await keep(folder);
    await deleteDatabase(path);
    return true;
  });
}

/**
 * Rebuilds a node's database from its own files.
 *
 * @param acceptsLoss allows a result that is not known to be complete, on a node that has no other members
 * @param lossMarks see `salvage`
 * @throws StorageError; errors of the file system
 */
export async function rebuildFolder(
  folder: RepairedFolder,
  acceptsLoss: boolean,
  lossMarks: readonly string[] = [],
): Promise<{ readonly isComplete: boolean; readonly records: number }> {
  const { path, nodeId } = folder;
  await finishRebuild(path);
  return whileLocked(path, async () => {
    await mustHaveRoom(path, 'free some space');
    const outcome = await buildDatabase(path, async (db) => {
      const found = await salvage(path, nodeId, db, lossMarks).catch(unlessCorrupt);
      if (!found?.identity || found.members.list.length === 0)
        throw refused('too little of the database is left: restore a snapshot');
      const { isComplete, members, indexes, writer } = found;
      if (!isComplete) {
        const peers = (await listedPeers(path)) ?? members.list.map((member) => member.nodeId);
        mustAcceptLoss(
          peers.filter((id) => id !== nodeId),
          acceptsLoss,
        );
      }
      await keep(folder);
      return { batch: writer.batch, isComplete, records: indexes.state.digest.records };
    });
    await installRebuilt(path);
    return outcome;
  });
}

function mustAcceptLoss(others: readonly string[], acceptsLoss: boolean): void {
  const loss = "this node's files are not known to hold all of its data";
  if (others.length > 0) {
    throw refused(
      `${loss}, and it must not serve beside ${others.join(', ')}: repair it from them, without -local. ` +
        'If their data is lost too, first write a raft/peers.json that lists only this node',
    );
  }
  if (acceptsLoss) return;
  throw refused(
    `${loss}: restore a snapshot, or add -accept-data-loss. Then secrets may be missing or outdated, and ` +
      'revoked access may return',
  );
}

async function identityIn(path: string): Promise<DiskIdentity | undefined> {
  const bytes = await peek(path, IDENTITY_KEY);
  return bytes && decodeIdentity(bytes);
}

async function mustHaveRoom(path: string, remedy: string): Promise<void> {
  const neededBytes = ROOM_FACTOR * (await folderBytes(path, (name) => isTable(name) || isWal(name)));
  if ((await freeRoom(path)).freeBytes >= neededBytes) return;
  throw refused(`a second copy of the data needs ${String(Math.ceil(neededBytes / 2 ** 20))} MiB: ${remedy}`);
}

async function keep({ path, keptPath }: RepairedFolder): Promise<void> {
  await mkdir(keptPath, { mode: 0o700 });
  await linkDatabase(path, keptPath);
  await syncPath(dirname(keptPath));
}
