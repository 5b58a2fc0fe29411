/* The notes of the rows that a tally had no room for. */
import { dayOf } from './tally-row.ts';

/** In a loss, it stands for all subjects. */
export const ANY_SUBJECT = '*';
export const LOSSES_BYTES_MAX = 32 * 1024;

/** A subject that has lost rows, with the time of the last request that was lost. */
export type Loss = readonly [subject: string, lastMs: number];

/** One entry for each subject. Beyond the bound, the oldest ones count for all subjects. */
export function latestLosses(losses: readonly Loss[], firstDay: number, bytesMax = LOSSES_BYTES_MAX): readonly Loss[] {
  const newestFirst = losses
    .filter(([, lastMs]) => dayOf(lastMs) >= firstDay)
    .sort(([, one], [, other]) => other - one);
  const latest = new Map<string, number>();
  let bytes = 0;
  for (const [subject, lastMs] of newestFirst) {
    if (latest.has(subject)) continue;
    bytes += Buffer.byteLength(JSON.stringify([subject, lastMs])) + 1;
    const isLast = subject === ANY_SUBJECT || bytes > bytesMax;
    latest.set(isLast ? ANY_SUBJECT : subject, lastMs);
    if (isLast) break;
  }
  return [...latest];
}

/** Collects the losses of any number of rows in bounded memory. */
export class LossList {
  #losses: Loss[] = [];

  add(subject: string, lastMs: number): void {
    const count = this.#losses.push([subject, lastMs]);
    // Each loss takes more than eight bytes, so this at least halves the list.
    if (count > LOSSES_BYTES_MAX / 4) this.#losses = [...this.latest()];
  }

  latest(): readonly Loss[] {
    return latestLosses(this.#losses, 0);
  }
}
