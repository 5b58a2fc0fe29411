import type { RecordDecrypter } from '@coffer/barrier';
import type { RaftNode } from '@coffer/cluster';
import { EMPTY } from '@coffer/core-scheduler';
import type { DecryptionCheckStatus } from '@coffer/core-system';
import { AssertionFailure, sleep } from '@coffer/kernel';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { SITE_PREFIX } from '@coffer/replication';
import type { Epoch } from '@coffer/storage';
import { statusOf } from './decrypt-records.ts';
import { decryptState } from './decrypt-state.ts';

/** An empty marker, from a migration or a restore until the check has passed. */
export const DECRYPTION_DUE_KEY = `${SITE_PREFIX}decryption-due`;

/** The check pauses so many times as long as it has worked. */
const PAUSE_FACTOR = 9;
const PAUSE_MS_MAX = 1000;
const REPEAT_MS = 10 * 60_000;

export interface DecryptionCheckDeps {
  readonly raft: Pick<RaftNode, 'snapshot' | 'subscribe' | 'get' | 'write'>;
  readonly barrier: RecordDecrypter;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Finds damage that is older than the storage's checksums. After a migration or a restore, the Raft leader decrypts
 * every record in the background, and repeats that until all decrypt. It only reports, and stops nothing.
 */
export class DecryptionCheck {
  readonly #deps: DecryptionCheckDeps;
  #stopping: AbortController | undefined;
  #cancelRepeat: CancelTimer | undefined;
  #status: DecryptionCheckStatus | undefined;

  constructor(deps: DecryptionCheckDeps) {
    this.#deps = deps;
  }

  /** Undefined unless this node leads, and a check was due in its term. */
  get status(): DecryptionCheckStatus | undefined {
    return this.#status;
  }

  /** Asks this leader and the following ones for a check. @throws StorageError */
  async markDue(epoch: Epoch): Promise<void> {
    await this.#deps.raft.write({ epoch, ops: [{ kind: 'put', key: DECRYPTION_DUE_KEY, value: EMPTY }] });
  }

  /** This node leads. */
  start(epoch: Epoch): void {
    this.stop();
    this.#stopping = new AbortController();
    void this.#run(epoch, this.#stopping.signal);
  }

  stop(): void {
    this.#stopping?.abort();
    this.#cancelRepeat?.();
    this.#status = undefined;
  }

  async #run(epoch: Epoch, signal: AbortSignal): Promise<void> {
    const { raft, clock, log } = this.#deps;
    try {
      const isDue = (await raft.get(DECRYPTION_DUE_KEY)) !== undefined;
      if (signal.aborted || !isDue) return;
      this.#status ??= { status: 'running' };
      await this.#check(signal);
      if (this.#status.status === 'verified') {
        await raft.write({ epoch, ops: [{ kind: 'delete', key: DECRYPTION_DUE_KEY }] });
        return;
      }
    } catch (error) {
      if (error instanceof AssertionFailure) throw error;
      if (signal.aborted) return;
      if (!this.#status?.counts) this.#status = { status: 'unknown' };
      log.warn('the decryption check did not finish; it is repeated in 10 minutes', { error });
    }
    this.#cancelRepeat = clock.after(REPEAT_MS, () => void this.#run(epoch, signal));
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { raft, barrier, clock, log } = this.#deps;
    let resumedMs = clock.monotonicMs();
    const report = await decryptState(raft, barrier, async () => {
      await sleep(clock, Math.min(PAUSE_MS_MAX, PAUSE_FACTOR * (clock.monotonicMs() - resumedMs)), signal);
      resumedMs = clock.monotonicMs();
    });
    signal.throwIfAborted();
    const { records, failed, notChecked, failedKeys: keys } = report;
    this.#status = { status: statusOf(report), counts: { records, failed, notChecked }, keys };
    if (failed > 0) log.error('stored records do not decrypt: keep your earlier backups', { records, failed, keys });
    else if (notChecked > 0) log.warn('no configured seal decrypts some stored records', { records: notChecked });
    else log.info('all stored records decrypt', { records });
  }
}
