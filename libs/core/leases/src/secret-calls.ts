import type { Clock, Random } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { LeaseTerms, RequestContext, SecretType } from '@coffer/sdk';
import { callEngine, leaseEnd, nothingOutside } from '@coffer/core-engine-host';
import { MountView, leaseSubject, rejectIfPaused } from '@coffer/core-records';
import type { CoreRequestContext, LeaseEntry, LiveMount, PauseSources, Router } from '@coffer/core-api';
import type { LeaseMoment } from '@coffer/core-engine-host';
import type { Transaction } from '@coffer/storage';
import { hasExpired } from './records.ts';
import type { StoredLease } from './records.ts';

/** How long an engine may take for one revocation or renewal. */
const DEADLINE_MS = 60_000;

export interface SecretCallDeps extends PauseSources {
  readonly router: () => Router;
  readonly clock: Clock;
  readonly random: Random;
}

interface Found {
  readonly mount: LiveMount;
  readonly type: SecretType<unknown>;
}

/** @throws RequestError where mount or secret type are gone */
function find(deps: SecretCallDeps, lease: LeaseEntry): Found {
  const mount = deps.router().byAccessor(lease.mountAccessor);
  if (!mount) throw new RequestError('internal', 'the mount of the lease no longer exists');
  if (mount.unavailable !== undefined) throw new RequestError('internal', mount.unavailable);
  const type = mount.type.secretTypes?.find((candidate) => candidate.type === lease.secret?.type);
  if (!type) throw new RequestError('internal', 'the mount does not support the secret type of the lease');
  return { mount, type };
}

function contextOf(
  deps: SecretCallDeps,
  tx: Transaction,
  lease: LeaseEntry,
  { mount }: Found,
  signal: AbortSignal,
  moment: LeaseMoment,
): RequestContext {
  const context: CoreRequestContext = {
    request: {
      id: deps.random.uuid(),
      operation: 'update',
      namespace: lease.namespace,
      path: lease.path,
      data: lease.secret?.data ?? {},
      headers: {},
      connection: { remoteAddress: '', remotePort: 0 },
      deadlineMs: deps.clock.monotonicMs() + DEADLINE_MS,
      signal,
      noForwarding: true,
      allowStale: false,
    },
    operation: 'update',
    view: new MountView(tx, mount.storagePrefix),
    relativePath: lease.path.slice(mount.prefix.length),
    nowMs: moment.nowMs,
    warn: () => undefined,
    offLoop: (work, ...args) => mount.context.offLoop(work, ...args),
    outside: nothingOutside,
    leaseTerms: (terms) => leaseEnd(mount, { maxTtlSeconds: lease.maxTtlSeconds, ...terms }, moment),
    stepUp: () => Promise.reject(new RequestError('permission-denied')),
    transaction: tx,
    mount,
  };
  return context;
}

/** @returns the engine's warnings */
export async function revokeSecret(deps: SecretCallDeps, tx: Transaction, lease: StoredLease): Promise<string[]> {
  const found = find(deps, lease);
  const { mount, type } = found;
  rejectIfPaused(deps, 'lease-request', 'revoke leases', leaseSubject(deps, lease, mount));
  const moment = { issuedMs: lease.issuedMs, nowMs: deps.clock.nowMs() };
  const call = { hook: 'revoke', limitMs: DEADLINE_MS, until: [mount.context.signal] };
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  await callEngine(mount, deps.clock, call, (signal) =>
    type.revoke(mount.engine, lease.secret?.internal ?? {}, {
      ...contextOf(deps, tx, lease, found, signal, moment),
      warn,
      terminateSessions: lease.terminateSessions,
      hasExpired: hasExpired(lease),
      leaseIssuedMs: lease.issuedMs,
    }),
  );
  return warnings;
}

/** @throws RequestError for a type that cannot be renewed */
export async function renewSecret(
  deps: SecretCallDeps,
  tx: Transaction,
  lease: StoredLease,
  moment: LeaseMoment & { readonly incrementSeconds: number },
): Promise<{ readonly terms: LeaseTerms; readonly mount: LiveMount; readonly warnings: readonly string[] }> {
  const found = find(deps, lease);
  if (found.mount.entry.tainted) throw new RequestError('bad-request', 'the mount of the lease is being disabled');
  rejectIfPaused(deps, 'lease-request', 'renew leases', leaseSubject(deps, lease, found.mount));
  const { renew } = found.type;
  if (!renew) throw new RequestError('bad-request', 'lease is not renewable');
  const { mount } = found;
  const call = { hook: 'renew', limitMs: DEADLINE_MS, until: [mount.context.signal] };
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const terms = await callEngine(mount, deps.clock, call, (signal) => {
    const context = { ...contextOf(deps, tx, lease, found, signal, moment), ...moment, warn };
    return renew(mount.engine, lease.secret?.internal ?? {}, context);
  });
  return { terms, mount, warnings };
}
