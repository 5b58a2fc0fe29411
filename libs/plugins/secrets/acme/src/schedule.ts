/** When orders begin: early enough for the certificate, and seldom enough for the authority. */
import { NO_JITTER, backoffMs } from '@coffer/kernel';
import type { Random } from '@coffer/kernel';
import type { Certificate, Issued, Plan } from './records.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/** Let's Encrypt allows five failed proofs of a name in an hour. */
export const ORDERS_AN_HOUR = 4;
const PAUSE_MS = { first: 5 * MINUTE_MS, urgent: 15 * MINUTE_MS, most: 6 * HOUR_MS };
const DRAWS = 1_000_000;

/** Authorities date certificates back, some by most of their life. A minute of that counts: fetching takes time. */
const birthOf = ({ notBeforeMs, receivedMs }: Issued): number => Math.max(notBeforeMs, receivedMs - MINUTE_MS);
const lifeOf = (issued: Issued): number => issued.notAfterMs - birthOf(issued);

/**
 * A moment of a window, by chance: certificates that came together are not renewed together. No window makes one
 * certificate follow the other at once, and none leaves less than a tenth of the life for tries.
 */
function momentIn([startMs, endMs]: readonly [number, number], issued: Issued, random: Random): number {
  const drawnMs = startMs + ((endMs - startMs) * random.below(DRAWS)) / DRAWS;
  const earliestMs = issued.receivedMs + Math.min(HOUR_MS, (issued.notAfterMs - issued.receivedMs) / 3);
  return Math.round(Math.max(earliestMs, Math.min(drawnMs, issued.notAfterMs - lifeOf(issued) / 10)));
}

/** Shortly before two thirds of its life are over. */
export function planByLifetime(issued: Issued, random: Random): Plan {
  const at = (share: number): number => birthOf(issued) + lifeOf(issued) * share;
  return { by: 'lifetime', orderMs: momentIn([at(0.64), at(2 / 3)], issued, random) };
}

/** RFC 9773, section 4.2. The moment stays while the window does: drawing again and again would favour early ones. */
export function planByWindow(before: Plan, window: readonly [number, number], issued: Issued, random: Random): Plan {
  const isSame = before.window?.[0] === window[0] && before.window[1] === window[1];
  return { by: 'authority', window, orderMs: isSame ? before.orderMs : momentIn(window, issued, random) };
}

/** The pause doubles with each failure, and shrinks again as the end of the present certificate nears. */
export function planAfterFailure({ failures, issued }: Certificate, nowMs: number): Plan {
  const leftMs = issued && issued.notAfterMs > nowMs ? issued.notAfterMs - nowMs : Infinity;
  const mostMs = Math.min(PAUSE_MS.most, Math.max(PAUSE_MS.urgent, leftMs / 8));
  return { by: 'retry', orderMs: nowMs + Math.round(backoffMs(failures - 1, PAUSE_MS.first, mostMs, NO_JITTER)) };
}

/** The planned moment, or the first after it that the limits allow; undefined where none is planned. */
export function nextOrderMs({ plan, orderedMs, barredUntilMs }: Certificate): number | undefined {
  const oldestMs = orderedMs.at(-ORDERS_AN_HOUR);
  return plan && Math.max(plan.orderMs, barredUntilMs, oldestMs === undefined ? 0 : oldestMs + HOUR_MS);
}

/** How long until an order is looked at again: the longer it has taken, the more seldom. */
export const pollMs = (takenMs: number): number => Math.min(Math.max(1000, takenMs / 4), MINUTE_MS);
