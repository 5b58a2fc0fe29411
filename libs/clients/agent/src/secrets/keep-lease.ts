import type { ApiClient, ApiResponse } from '@coffer/api-client';
import type { AgentWorld } from '../world.ts';
import { dueOf } from './lease-timing.ts';
import type { LeaseTiming } from './lease-timing.ts';
import { renewWithin } from './renew-within.ts';

export interface LeaseSite {
  readonly client: () => ApiClient;
  /** Resolves to false where the pause was cut short: the answer is of no use any more. */
  readonly pause: (delayMs: number) => Promise<boolean>;
}

/** Renews the lease of an answer while the server does, and comes back when it is to be asked for anew. */
export async function keepLease(
  first: ApiResponse,
  settings: LeaseTiming,
  world: Pick<AgentWorld, 'clock' | 'random' | 'log'>,
  { client, pause }: LeaseSite,
): Promise<void> {
  const lengthOf = (answer: ApiResponse): number => answer.auth?.lease_duration ?? answer.lease_duration ?? 0;
  let answer = first;
  for (;;) {
    const due = dueOf(answer, settings, world.clock.nowMs(), world.random);
    const isOver = await pause(due.delayMs);
    if (!isOver || due.what === 'ask') return;
    const current = answer;
    // Half of what is left is for another secret.
    const limitMs = (lengthOf(answer) * 1000 - due.delayMs) / 2;
    const renewed = await renewWithin(limitMs, { ask: () => renew(current, client()), pause }, world);
    // The longest life of a lease comes near: there has to be another secret before it ends.
    if (!renewed || lengthOf(renewed) < lengthOf(first) / 2) return;
    answer = renewed.auth
      ? { ...answer, auth: renewed.auth }
      : { ...answer, lease_duration: lengthOf(renewed), renewable: renewed.renewable ?? false };
  }
}

const renew = ({ auth, lease_id: lease }: ApiResponse, client: ApiClient): Promise<ApiResponse | undefined> =>
  auth
    ? client.send({ method: 'PUT', path: 'auth/token/renew-self', body: {}, token: auth.client_token })
    : client.send({ method: 'PUT', path: 'sys/leases/renew', body: { lease_id: lease } });
