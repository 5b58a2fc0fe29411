import { sleep } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';

/** Waits `delayMs`. @returns false where the signal cut it short */
export async function pause(clock: Clock, delayMs: number, signal: AbortSignal): Promise<boolean> {
  try {
    await sleep(clock, delayMs, signal);
    return true;
  } catch (error) {
    if (signal.aborted) return false;
    throw error;
  }
}
