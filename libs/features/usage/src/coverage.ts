import { isoTime } from '@coffer/kernel';
import { USAGE_DAYS } from './usage-reports.ts';
import type { ObservedTime, UsageCoverage, UsagePeriod } from './usage-reports.ts';
import { gapText } from './ledger.ts';
import type { Ledger } from './ledger.ts';
import { DAY_MS, firstKeptDay } from './tally-row.ts';

const GAPS_LISTED_MAX = 20;
const NOT_BEGUN = 'the tallies have not begun';

/** The part of a period in which no request can be missing. Times are in milliseconds since 1970. */
export class Coverage {
  /** The period that was asked for. All of its requests count, also those before a gap. */
  readonly askedStartMs: number;
  /** Without an end, requests count that a clock has dated ahead. */
  readonly askedEndMs: number;
  readonly #endMs: number;
  readonly #isStartGiven: boolean;
  readonly #gaps = new Set<string>();
  readonly #periodsOfGaps: (readonly [fromMs: number, toMs: number])[] = [];
  /** Nothing was counted before it. */
  #beginMs: number;
  #missesRequests = false;
  #startMs: number;

  constructor({ start_time: startMs, end_time: endMs, defaultDays = USAGE_DAYS }: UsagePeriod, nowMs: number) {
    this.#endMs = Math.min(endMs ?? nowMs, nowMs);
    this.#isStartGiven = startMs !== undefined;
    this.askedStartMs = startMs ?? Math.min(nowMs - defaultDays * DAY_MS, this.#endMs);
    this.askedEndMs = endMs ?? Infinity;
    this.#startMs = this.askedStartMs;
    this.#beginMs = Math.max(this.askedStartMs, firstKeptDay(nowMs) * DAY_MS);
    this.lacks(0, firstKeptDay(nowMs) * DAY_MS, `tallies are kept for ${String(USAGE_DAYS)} days`);
  }

  get startMs(): number {
    return this.#startMs;
  }

  /** Requests between two times may be missing. The coverage then begins after them. */
  lacks(fromMs: number, toMs: number, why: string): void {
    if (toMs <= this.askedStartMs || fromMs > this.askedEndMs) return;
    this.#gaps.add(why);
    this.#periodsOfGaps.push([fromMs, toMs]);
    this.#startMs = Math.max(this.#startMs, Math.min(toMs, this.#endMs));
  }

  /** Requests until a time were served and counted, but the report lacks them. Time alone does not make up for that. */
  misses(untilMs: number, why: string): void {
    this.#missesRequests ||= untilMs > this.askedStartMs;
    this.lacks(0, untilMs, why);
  }

  /** There was nothing to use before a time. That is a gap only if the caller asked for an earlier start. */
  beginsAt(timeMs: number, why: string): void {
    this.#beginMs = Math.max(this.#beginMs, timeMs);
    if (this.#isStartGiven) this.lacks(0, timeMs, why);
    else this.#startMs = Math.max(this.#startMs, Math.min(timeMs, this.#endMs));
  }

  follow(ledger: Ledger | undefined): void {
    if (!ledger) return this.lacks(0, Infinity, NOT_BEGUN);
    this.#beginMs = Math.max(this.#beginMs, ledger.sinceMs);
    const begun = `the tallies began at ${isoTime(ledger.sinceMs)}`;
    if (ledger.wasEmpty) this.beginsAt(ledger.sinceMs, begun);
    else this.lacks(0, ledger.sinceMs, begun);
    for (const gap of ledger.gaps) {
      // After a crash, requests may be missing. After an overflow, some are.
      const hasDropped = gap.reason === 'overflow' && gap.fromMs <= this.askedEndMs;
      if (hasDropped) this.misses(gap.toMs, gapText(gap));
      else this.lacks(gap.fromMs, gap.toMs, gapText(gap));
    }
  }

  observed(): ObservedTime {
    let coveredMs = 0;
    let atMs = this.#beginMs;
    const byStart = this.#periodsOfGaps.toSorted(([one], [other]) => one - other);
    for (const [fromMs, toMs] of [...byStart, [this.#endMs, this.#endMs] as const]) {
      coveredMs += Math.max(0, Math.min(fromMs, this.#endMs) - atMs);
      atMs = Math.max(atMs, toMs);
    }
    return { totalMs: Math.max(0, this.#endMs - this.#beginMs), coveredMs: this.#missesRequests ? 0 : coveredMs };
  }

  describe(): UsageCoverage {
    const all = [...this.#gaps];
    const more = all.length - GAPS_LISTED_MAX;
    return {
      start_time: isoTime(this.#startMs),
      end_time: isoTime(this.#endMs),
      days: Math.floor((this.#endMs - this.#startMs) / DAY_MS),
      complete: all.length === 0,
      gaps: more > 0 ? [...all.slice(-GAPS_LISTED_MAX), `and ${String(more)} more gaps`] : all,
    };
  }
}
