/* Whether a policy was observed for long enough that a right without a recorded use may be taken away. */
import type { UsagePeriod, UsageScan } from '@coffer/feature-usage';

const DAYS_MIN = 30;
const DAY_MS = 86_400_000;
/** The share of a shorter period that must be covered. The minutes that a crash loses do not block it. */
const COVERED_SHARE_MIN = 0.99;

/** Why a proposal keeps every rule. */
export interface Doubt {
  /** For each rule. */
  readonly note: string;
  readonly warning: string;
}

/** For gaps that no length of observation makes up for. */
export const INCOMPLETE: Doubt = {
  note: 'the report is incomplete',
  warning:
    'The proposal changes nothing, because the report is incomplete. Choose a period without gaps, or set allow_gaps.',
};

/** @param allowsGaps gaps count as observed time. The time before the policy's last change never does. */
export function doubtAboutTime(
  { coverage, observed }: UsageScan,
  { start_time: startMs }: UsagePeriod,
  allowsGaps: boolean,
): Doubt | undefined {
  const askedMs = startMs === undefined ? Infinity : Date.parse(coverage.end_time) - startMs;
  const neededMs = Math.min(DAYS_MIN * DAY_MS, askedMs * COVERED_SHARE_MIN);
  if (observed.totalMs >= neededMs) return allowsGaps || observed.coveredMs >= neededMs ? undefined : INCOMPLETE;
  const needed = askedMs < DAYS_MIN * DAY_MS ? 'the period that was asked for' : `${String(DAYS_MIN)} days`;
  return {
    note: `observed for less than ${needed}`,
    warning:
      `The proposal changes nothing, because the policy's rules were observed for less than ${needed}. ` +
      `Wait, or accept the shorter period with start_time (-since) ${coverage.start_time}.`,
  };
}
