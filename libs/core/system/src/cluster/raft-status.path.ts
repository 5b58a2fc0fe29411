import { defineCorePath } from '@coffer/core-define-part';
import type { Infer, PathDeclaration } from '@coffer/sdk';
import { raftStatusResponse } from './responses.ts';
import type { decryptionCheckShape } from './responses.ts';

/** How this very node's raft storage is: sizes in bytes, times in milliseconds. */
export interface RaftStatusReport {
  readonly nodeId: string;
  /** `ok`, `stuck`, `full`, `failed` or `damaged`. */
  readonly disk: string;
  /** What is wrong with it, or empty. */
  readonly diskError: string;
  /** Of all files of the storage folder. */
  readonly diskBytes: number;
  /** Left on its file system. */
  readonly diskFreeBytes: number;
  readonly stateBytes: number;
  readonly logEntries: number;
  readonly logBytes: number;
  readonly logFirstIndex: number;
  readonly logLastIndex: number;
  readonly logLastTerm: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly digest: string;
  /** Since all data last verified. */
  readonly scrubAgeMs: number;
  readonly term: number;
  /** Of the last synced write, and the longest since the start. */
  readonly lastWriteMs: number;
  readonly writeMsMax: number;
}

/** Of the background check that decrypts every record after an upgrade or a restore. */
export interface DecryptionCheckStatus {
  readonly status: 'running' | 'verified' | 'incomplete' | 'failed' | 'unknown';
  /** Of the last finished run. */
  readonly counts?: { readonly records: number; readonly failed: number; readonly notChecked: number };
  /** The first storage keys that failed. */
  readonly keys?: readonly string[];
}

const checkData = ({ status, counts }: DecryptionCheckStatus): Infer<typeof decryptionCheckShape> => ({
  status,
  ...(counts && { records: counts.records, failed: counts.failed, not_checked: counts.notChecked }),
});

export interface RaftStatusOperations {
  storageStatus(): RaftStatusReport;
}

/**
 * `sys/storage/raft/status`: what Vault tells in its log and metrics alone.
 *
 * @param auditFreeBytes left on the fullest disk of an audit device, if one fills a disk
 */
export function raftStatusPaths(
  raft: RaftStatusOperations,
  auditFreeBytes: () => number | undefined,
  decryptionCheck: () => DecryptionCheckStatus | undefined,
): readonly PathDeclaration<unknown>[] {
  return [
    defineCorePath('storage/raft/status', {
      fields: {},
      help: { synopsis: "Returns the health and size of this node's Raft storage." },
      onSecondary: 'serve',
      read: {
        summary: 'Read the Raft storage status',
        runs: 'local',
        response: raftStatusResponse,
        handler: () => {
          const status = raft.storageStatus();
          const auditBytes = auditFreeBytes();
          const check = decryptionCheck();
          return {
            data: {
              node_id: status.nodeId,
              disk: status.disk,
              disk_error: status.diskError,
              disk_bytes: status.diskBytes,
              disk_free_bytes: status.diskFreeBytes,
              ...(auditBytes === undefined ? {} : { audit_disk_free_bytes: auditBytes }),
              state_bytes: status.stateBytes,
              log_entries: status.logEntries,
              log_bytes: status.logBytes,
              log_first_index: status.logFirstIndex,
              log_last_index: status.logLastIndex,
              commit_index: status.commitIndex,
              applied_index: status.appliedIndex,
              digest: status.digest,
              scrub_age_seconds: Math.floor(status.scrubAgeMs / 1000),
              term: status.term,
              last_write_ms: status.lastWriteMs,
              longest_write_ms: status.writeMsMax,
              ...(check && { decryption_check: checkData(check) }),
            },
          };
        },
      },
    }),
  ];
}
