import type { AuditEvent } from '@coffer/core-api';
import { messageOf } from '@coffer/kernel';
import { NEVER_ABORTED, RequestError } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import type { SyncDeps } from './deps.ts';
import type { PlanInput } from './plan.ts';

type Operation = 'update' | 'delete';

function eventOf(deps: SyncDeps, { namespace, target }: PlanInput, operation: Operation, name: string): AuditEvent {
  const data = { mount_accessor: target.accessor, secret_name: target.secretName, external_name: name };
  const request: Request = {
    id: deps.random.uuid(),
    operation,
    namespace,
    path: `sys/sync/destinations/${target.destination}/push`,
    data,
    headers: {},
    connection: { remoteAddress: '', remotePort: 0 },
    deadlineMs: Infinity,
    signal: NEVER_ABORTED,
    noForwarding: true,
    allowStale: false,
  };
  return {
    request,
    operation,
    mount: deps.router.mount(namespace, request.path)?.entry,
    isBuiltIn: true,
    publicRequestKeys: Object.keys(data),
    publicResponseKeys: [],
    secretNames: new Set(),
    requestNames: { declared: Object.keys(data), arbitrary: false },
    atMs: deps.clock.nowMs(),
    notes: [],
  };
}

/**
 * Audits and counts a change at a destination, which does not begin without its request entry.
 *
 * @throws RequestError `audit-failed`; what `push` throws
 */
export async function auditPush(
  deps: SyncDeps,
  input: PlanInput,
  { operation, name }: { readonly operation: Operation; readonly name: string },
  push: () => Promise<void>,
): Promise<void> {
  const { audit, clock, meter } = deps;
  const event = eventOf(deps, input, operation, name);
  const write = async (kind: 'request' | 'response', more?: Partial<AuditEvent>): Promise<void> => {
    try {
      if (audit.enabled) await audit[kind]({ ...event, ...more });
    } catch (cause) {
      throw new RequestError('audit-failed', undefined, { cause });
    }
  };
  const finish = (error?: string): Promise<void> => {
    const result = error === undefined ? 'success' : 'failure';
    meter.count('secrets_sync.operations', { type: input.destination.type, operation, result });
    return write('response', { atMs: clock.nowMs(), error, events: [] });
  };
  await write('request');
  await push().catch(async (error: unknown) => {
    await finish(messageOf(error));
    throw error;
  });
  await finish();
}
