import type { AuditBroker, AuditEvent, Router } from '@coffer/core-api';
import { messageOf } from '@coffer/kernel';
import type { Clock, Random } from '@coffer/kernel';
import { NEVER_ABORTED, RequestError } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';

interface AuditWorkDeps {
  readonly audit: Pick<AuditBroker, 'enabled' | 'request' | 'response'>;
  readonly router: Pick<Router, 'mount'>;
  readonly clock: Clock;
  readonly random: Random;
}

/** How the audit log shows work of the server itself. Its data is logged in clear. */
type AuditedWork = Pick<Request, 'namespace' | 'path' | 'data'> & { readonly operation: 'update' | 'delete' };

function eventOf(deps: AuditWorkDeps, work: AuditedWork): AuditEvent {
  const request: Request = {
    ...work,
    id: deps.random.uuid(),
    headers: {},
    connection: { remoteAddress: '', remotePort: 0 },
    deadlineMs: Infinity,
    signal: NEVER_ABORTED,
    noForwarding: true,
    allowStale: false,
  };
  return {
    request,
    operation: work.operation,
    mount: deps.router.mount(work.namespace, work.path)?.entry,
    isBuiltIn: true,
    publicRequestKeys: Object.keys(work.data),
    publicResponseKeys: [],
    secretNames: new Set(),
    requestNames: { declared: Object.keys(work.data), arbitrary: false },
    atMs: deps.clock.nowMs(),
    notes: [],
  };
}

/**
 * Audits a change in another system that no client has requested. It does not begin without its request entry.
 *
 * @throws RequestError `audit-failed`; what `run` throws
 */
export async function auditWork<T>(deps: AuditWorkDeps, work: AuditedWork, run: () => Promise<T>): Promise<T> {
  const { audit, clock } = deps;
  const event = eventOf(deps, work);
  const write = async (kind: 'request' | 'response', more?: Partial<AuditEvent>): Promise<void> => {
    try {
      if (audit.enabled) await audit[kind]({ ...event, ...more });
    } catch (cause) {
      throw new RequestError('audit-failed', undefined, { cause });
    }
  };
  const finish = (error?: string): Promise<void> => write('response', { atMs: clock.nowMs(), error, events: [] });
  await write('request');
  const result = await run().catch(async (error: unknown) => {
    await finish(messageOf(error));
    throw error;
  });
  await finish();
  return result;
}
