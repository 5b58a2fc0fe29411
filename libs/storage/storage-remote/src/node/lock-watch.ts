import type { Log } from '@coffer/kernel';
import type { Epoch } from '@coffer/storage';
import type { FoundLock, LockStore } from '../remote-store.ts';
import { LEASE_MS } from './lock.codec.ts';

/** The lock as it was seen last. */
interface Sighting {
  readonly mark: string | undefined;
  readonly sinceMs: number;
  readonly epoch: Epoch | undefined;
  /** How often its holder was seen to renew it. */
  readonly renewals: number;
}

/** A holder that was seen to renew this often can keep the lock. A sighting counts for `STEADY_MS`. */
const STEADY_RENEWALS = 3;
const STEADY_MS = 2 * LEASE_MS;

/** What a node sees of the lock that another one holds. Times are those of the monotonic clock. */
export class LockWatch {
  readonly #log: Log;
  #seen: Sighting | undefined;
  #faults = '';

  constructor(log: Log) {
    this.#log = log;
  }

  /** Says once what of the record cannot be: somebody else writes there. */
  async read(lock: LockStore): Promise<FoundLock | undefined> {
    const found = await lock.read();
    const faults = found?.faults.join(', ') ?? '';
    if (faults !== '' && faults !== this.#faults)
      this.#log.error('ignoring an HA lock record with invalid contents', { faults });
    this.#faults = faults;
    return found;
  }

  /** Whether the holder has renewed the lock, or another one has taken it, since the last look. */
  hasChanged(found: FoundLock | undefined, nowMs: number): boolean {
    const before = this.#seen;
    if (before !== undefined && before.mark === found?.mark) return false;
    const epoch = found?.record.epoch;
    const renewals = before && before.epoch === epoch ? before.renewals + 1 : 0;
    this.#seen = { mark: found?.mark, sinceMs: nowMs, epoch, renewals };
    return true;
  }

  /** For how long the lock has been as it is. */
  silentMs(nowMs: number): number {
    return this.#seen ? nowMs - this.#seen.sinceMs : 0;
  }

  /** Whether a holder was seen of late that can keep the lock. */
  isSteady(nowMs: number): boolean {
    return this.#seen !== undefined && this.#seen.renewals >= STEADY_RENEWALS && this.silentMs(nowMs) < STEADY_MS;
  }

  /** Earlier looks no longer count. */
  forget(): void {
    this.#seen = undefined;
  }
}
