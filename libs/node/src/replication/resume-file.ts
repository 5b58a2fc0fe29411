import { unlink } from 'node:fs/promises';
import { isInEffect } from '@coffer/core-records';
import { AssertionFailure, LogGate } from '@coffer/kernel';
import type { CancelTimer } from '@coffer/kernel';
import { awaitsConfirmation, unconfirmedOf } from '@coffer/replication';
import type { Records } from '@coffer/replication';
import type { NodeReplication } from './node-replication.ts';

const POLL_MS = 1000;

/**
 * Lets whoever controls the host resume an unconfirmed primary, where nobody can log in. Every node deletes the file
 * when it finds it, so that it does not apply to a later outage.
 */
export class ResumeFile {
  readonly #replication: NodeReplication;
  readonly #logGate: LogGate;
  #stopPolling: CancelTimer | undefined;

  constructor(replication: NodeReplication) {
    this.#replication = replication;
    this.#logGate = new LogGate(replication.deps.clock);
  }

  /** Polls while the node is unsealed and replication is enabled. */
  recordsChanged(before: Records): void {
    const { records, mode, deps } = this.#replication;
    if (awaitsConfirmation(records) && !awaitsConfirmation(before) && !isReplaced(records))
      deps.log.error(
        'this DR primary serves no clients until its secondaries respond (require_confirmation). If no other cluster ' +
          'is the primary, write sys/replication/dr/resume, or create this file on the active node',
        { file: deps.resumeFile },
      );
    if (mode === 'disabled') {
      this.#stopPolling?.();
      this.#stopPolling = undefined;
    } else this.#stopPolling ??= deps.clock.every(POLL_MS, () => void this.#poll());
  }

  async #poll(): Promise<void> {
    const { leader, isStarting, deps } = this.#replication;
    const { raft, log, resumeFile: file } = deps;
    const state = raft.state();
    // A file from before the start stays until a leader has called the other sites.
    if (isStarting || !(state.role === 'active' ? leader : state.leader)) return;
    try {
      await unlink(file);
      const reason = this.#reasonToIgnore();
      if (reason) return log.warn(`ignored and deleted the resume file: ${reason}`, { file });
      await this.#replication.operate((site) => site.resume());
      log.warn('this DR primary was resumed by a file, without the confirmation of its secondaries', { file });
    } catch (error) {
      if (error instanceof AssertionFailure) throw error;
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT' && this.#logGate.opens('failure'))
        log.error('failed to process the resume file', { file, error });
    }
  }

  #reasonToIgnore(): string | undefined {
    const { records, mode, leader } = this.#replication;
    if (mode !== 'primary' || isReplaced(records)) return 'this cluster is not the DR primary';
    const waits = awaitsConfirmation(records) || isInEffect(this.#replication, 'primary-unconfirmed');
    if (!waits) return 'this cluster does not wait for a secondary';
    return leader ? undefined : 'this is not the active node';
  }
}

const isReplaced = (records: Records): boolean => unconfirmedOf(records)?.cause === 'replaced';
