import { existsSync } from 'node:fs';
import { stat, statfs } from 'node:fs/promises';
import type { Finding } from '@coffer/core-api';
import type { ScheduleStatus } from '@coffer/core-system';
import type { NodeCondition } from '../conditions/node-subject.ts';
import { productionCheck } from '../conditions/production-check.ts';

/** A daily schedule has an hour to finish. */
const AGE_MS_MAX = 25 * 3_600_000;
const TMPFS_MAGIC = 0x01021994;

/** Why the latest snapshot of a schedule is no backup. */
async function faultOf(status: ScheduleStatus, dataDirectory: string, nowMs: number): Promise<Finding | undefined> {
  const { lastUrl, lastError, lastEndMs } = status;
  if (lastError !== '') return { message: 'The schedule is failing or paused.' };
  if (nowMs - lastEndMs > AGE_MS_MAX) return { message: 'The schedule has saved no snapshot in the last 25 hours.' };
  if (lastUrl.includes('://')) return undefined;
  if (!existsSync(lastUrl)) return { isUnknown: true, message: 'The active node cannot find the latest snapshot.' };
  if ((await stat(lastUrl)).dev === (await stat(dataDirectory)).dev)
    return { message: 'The snapshots are on the same device as the data.' };
  return (await statfs(lastUrl)).type === TMPFS_MAGIC ? { message: 'The snapshots are in memory (tmpfs).' } : undefined;
}

export const backupCheck: NodeCondition = productionCheck('backup', 'cluster', 'keys-and-recovery', {
  title: "An automated snapshot of the last 25 hours is stored off the data's disk",
  effect: 'Lost or damaged data may be gone for good.',
  remedy: 'Schedule snapshots to object storage or a network share, at least daily, and read their status.',
  detect: async ({ node, life, snapshots, parts: { deployment, clock } }) => {
    if (node.storageType === 'inmem') return [{ message: 'In-memory storage has no snapshots.' }];
    if (!snapshots || deployment.dataDirectory === undefined) {
      const remedy = "Verify the database's own backups, and acknowledge this check.";
      return [{ isUnknown: true, message: 'Coffer cannot see the backups of database storage.', remedy }];
    }
    if (life.replication?.isWritable === false)
      return [{ isUnknown: true, message: 'A secondary takes no snapshots.', remedy: 'Check the primary.' }];
    const findings: Finding[] = [];
    for (const name of await snapshots.schedules.names()) {
      const status = snapshots.schedules.status(name);
      if (!status) continue;
      const fault = await faultOf(status, deployment.dataDirectory, clock.nowMs());
      if (!fault) return [];
      findings.push({ ...fault, path: `sys/storage/raft/snapshot-auto/status/${name}` });
    }
    return findings.length > 0 ? findings : [{ message: 'No snapshot schedule is running.' }];
  },
});
