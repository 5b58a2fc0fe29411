/** One task for each certificate. A run takes one step, stores what came of it, and plans the next. */
import { RequestError, badRequest, defineTask, trustedMs } from '@coffer/sdk';
import type { MountContext, StorageView } from '@coffer/sdk';
import { Authority, Refusal, shortLine } from './authority.ts';
import { beginOrder, continueOrder } from './order-steps.ts';
import type { Step } from './order-steps.ts';
import { accounts, certificates, providers } from './records.ts';
import type { Acme, Certificate, Issued, Leaf, Order } from './records.ts';
import { ASK_MS, suggestionFor } from './renewal-window.ts';
import { ORDERS_AN_HOUR, nextOrderMs, planAfterFailure, planByLifetime, planByWindow, pollMs } from './schedule.ts';
import { removingRecords } from './txt-records.ts';

/** Less than a task may take: the rest is for storing why the step failed. */
const STEP_MS_MAX = 50_000;
/** Beside the time that its records may take to show. */
const ORDER_MS_MAX = 30 * 60_000;
const FORMER_MAX = 10;

/** What a step makes of the certificate as it is by then: it may have been revoked meanwhile. */
type Outcome = (present: Certificate) => {
  readonly next: Certificate;
  /** Of the next step; left out: when the next order is due. */
  readonly dueMs?: number;
  readonly event?: 'issued' | 'failed';
};

export const tending = defineTask('tend', {
  work: 'maintenance',
  // Route 53 takes five requests a second, and authorities a few more.
  atOnce: 4,
  run: async (acme: Acme, name, { signal }) => {
    const { mount } = acme;
    const certificate = await certificates.get(mount.view, name);
    if (!certificate) return;
    const outcome = await takeStep(acme, name, certificate, signal);
    await mount.transact(async (view) => {
      const present = await certificates.get(view, name);
      if (!present) return;
      const { next, dueMs, event } = outcome(present);
      // A request came between. The step is dropped, but the authority has counted it.
      if (present.course !== certificate.course)
        return certificates.put(view, name, {
          ...present,
          orderedMs: next.orderedMs,
          barredUntilMs: next.barredUntilMs,
        });
      await keep(mount, view, name, next, dueMs);
      if (event) await tell(mount, view, name, event);
    });
  },
});

/**
 * Stores or deletes a certificate, with all that follows: its next step, and the removal of the records of an order
 * that is over.
 */
export async function keep(
  mount: MountContext,
  view: StorageView,
  name: string,
  next: Certificate | undefined,
  dueMs = next && (next.order ? mount.clock.nowMs() : nextOrderMs(next)),
): Promise<void> {
  const before = (await certificates.get(view, name))?.order;
  if (before && before.id !== next?.order?.id) await removingRecords.at(mount, view, before.id, mount.clock.nowMs());
  if (next) certificates.put(view, name, next);
  else certificates.delete(view, name);
  if (dueMs === undefined) await tending.cancel(mount, view, name);
  else await tending.at(mount, view, name, dueMs);
}

/** The certificate with an order that begins as soon as the limits allow. One that is under way is given up. */
export const orderedAnew = ({ random, clock }: MountContext, certificate: Certificate): Certificate => ({
  ...certificate,
  course: random.uuid(),
  order: undefined,
  plan: { by: 'request', orderMs: clock.nowMs() },
});

export async function tell(mount: MountContext, view: StorageView, name: string, what: string): Promise<void> {
  const paths = { path: `certificates/${name}`, ...(what === 'failed' ? {} : { dataPath: `creds/${name}` }) };
  await mount.events.send(view, { type: `acme/${what}`, ...paths, modified: what !== 'failed' });
}

async function takeStep(acme: Acme, name: string, certificate: Certificate, ended: AbortSignal): Promise<Outcome> {
  const { mount } = acme;
  const account = await accounts.get(mount.view, certificate.wish.account);
  const settings = await providers.get(mount.view, certificate.wish.provider);
  // They are deleted after the certificate alone: it is gone, too.
  if (!account || !settings) return (next) => ({ next });
  const signal = AbortSignal.any([ended, AbortSignal.timeout(STEP_MS_MAX)]);
  const { order } = certificate;
  const isDue = (nextOrderMs(certificate) ?? Infinity) <= mount.clock.nowMs();
  const endMs = order ? order.begunMs + settings.timeoutSeconds * 1000 + ORDER_MS_MAX : undefined;
  let hasOrdered = false;
  try {
    return await Authority.speak(mount, account, signal, (authority) => {
      const step = { acme, name, certificate, settings, authority, signal };
      if (order && endMs !== undefined) return goOn(step, order, endMs);
      return isDue ? begin(step, () => (hasOrdered = true)) : lookAhead(step);
    });
  } catch (error) {
    ended.throwIfAborted();
    const text = textOf(error, signal);
    const fault = error instanceof RequestError ? {} : { error };
    mount.log.warn('a step of an ACME order failed', { certificate: name, reason: text, ...fault });
    if (order || isDue) return failed({ error, text, hasOrdered }, mount.clock.nowMs(), endMs);
    const askMs = mount.clock.nowMs() + Math.max(ASK_MS.afterFailure, error instanceof Refusal ? error.waitMs : 0);
    return (present) => asking({ ...present, plan: present.plan && { ...present.plan, windowError: text } }, askMs);
  }
}

function textOf(error: unknown, signal: AbortSignal): string {
  if (error instanceof RequestError) return shortLine(error.message);
  return signal.aborted ? `a step took longer than ${String(STEP_MS_MAX / 1000)} s` : 'internal error: see the log';
}

const counting = ({ orderedMs }: Certificate, atMs: number): readonly number[] =>
  [...orderedMs, atMs].slice(-ORDERS_AN_HOUR);

async function begin(step: Step, onOrdering: () => void): Promise<Outcome> {
  const order = await beginOrder(step, onOrdering);
  return (present) => ({
    next: { ...present, order, orderedMs: counting(present, order.begunMs) },
  });
}

async function goOn(step: Step, order: Order, endMs: number): Promise<Outcome> {
  const { mount } = step.acme;
  const progress = await continueOrder(step, order);
  if ('issued' in progress) return received(mount, progress.issued);
  const nowMs = mount.clock.nowMs();
  if (nowMs >= endMs) throw badRequest('the CA did not complete the order in time');
  const dueMs = Math.min(nowMs + Math.max(progress.waitMs, pollMs(nowMs - order.begunMs)), endMs);
  return (present) => ({ next: { ...present, order: progress.order }, dueMs });
}

function leafOf({ der, serialNumber, notBeforeMs, notAfterMs, revokedMs }: Leaf): Leaf {
  return { der, serialNumber, notBeforeMs, notAfterMs, ...(revokedMs === undefined ? {} : { revokedMs }) };
}

function received({ random, clock }: MountContext, issued: Issued): Outcome {
  const plan = planByLifetime(issued, random);
  return (present) => {
    const earlier = present.issued ? [leafOf(present.issued), ...present.former] : present.former;
    const former = earlier.filter(({ notAfterMs }) => notAfterMs > trustedMs(clock)).slice(0, FORMER_MAX);
    const next = { ...present, issued, former, plan, order: undefined, failures: 0, lastError: undefined };
    // The next step asks when the authority would have it renewed.
    return { next, dueMs: issued.receivedMs, event: 'issued' };
  };
}

interface Failure {
  readonly error: unknown;
  readonly text: string;
  /** The step asked for a new order. */
  readonly hasOrdered: boolean;
}

/**
 * An order outlasts a server that is away: a new one would count against the limits.
 *
 * @param endMs when the order is given up; undefined where none was made
 */
function failed({ error, text, hasOrdered }: Failure, nowMs: number, endMs: number | undefined): Outcome {
  const isFinal = error instanceof RequestError && error.code === 'bad-request';
  const barredUntilMs = nowMs + (error instanceof Refusal ? error.waitMs : 0);
  return (present) => {
    const noted = { ...present, lastError: { text, atMs: nowMs }, barredUntilMs };
    if (present.order && !isFinal && barredUntilMs < (endMs ?? 0))
      return { next: noted, dueMs: Math.max(barredUntilMs, nowMs + pollMs(nowMs - present.order.begunMs)) };
    const orderedMs = hasOrdered ? counting(present, nowMs) : present.orderedMs;
    const over = { ...noted, orderedMs, order: undefined, failures: present.failures + 1 };
    return { next: { ...over, plan: planAfterFailure(over, nowMs) }, event: 'failed' };
  };
}

/** Between two orders: follows what the authority suggests. */
async function lookAhead({ acme: { mount }, certificate: { issued, plan }, authority }: Step): Promise<Outcome> {
  if (!issued || !plan || plan.by === 'request' || plan.by === 'retry') return (next) => ({ next });
  const nowMs = mount.clock.nowMs();
  const suggested = await suggestionFor(authority, issued, nowMs);
  if (!suggested) return (present) => ({ next: { ...present, plan: { by: plan.by, orderMs: plan.orderMs } } });
  const followed = planByWindow(plan, suggested.window, issued, mount.random);
  return (present) => asking({ ...present, plan: followed }, nowMs + suggested.waitMs);
}

const asking = (next: Certificate, askMs: number) => ({ next, dueMs: Math.min(askMs, nextOrderMs(next) ?? askMs) });
