import type { Clock } from './clock.ts';

type Trusting = Pick<Clock, 'nowMs' | 'trust'>;

/**
 * The time by which expired things are deleted or revoked, in milliseconds since 1970. It is `nowMs()`, except that it
 * leaves out the jump during a clock hold. To reject what has expired, use `nowMs()`.
 */
export const trustedMs = (clock: Trusting): number => clock.trust?.trustedMs() ?? clock.nowMs();

/**
 * The time by which records that deny access are deleted, such as revocations and used nonces. Unlike `trustedMs`, it
 * leaves out a jump until an operator confirms it, or it has gone uncorrected for a tenth of its length.
 */
export const confirmedMs = (clock: Trusting): number => clock.trust?.confirmedMs() ?? clock.nowMs();

/** Says what a tidy that goes by that time keeps because of a jump. Empty if it keeps nothing. */
export function tidyWarnings(clock: Trusting, time: 'trustedMs' | 'confirmedMs'): readonly string[] {
  const nowMs = clock.nowMs();
  const untilMs = clock.trust?.[time]() ?? nowMs;
  if (untilMs >= nowMs) return [];
  const code = trustedMs(clock) < nowMs ? 'clock-hold' : 'clock-unconfirmed';
  const until = new Date(untilMs).toISOString();
  return [`After a clock jump or an outage, tidy keeps what became removable after ${until} (condition: ${code})`];
}
