import type { ClientSettings, HeldResponse } from '@coffer/api-client';
import { shellWord } from '@coffer/kernel';

/**
 * The headers with which a request can be collected by its accessor, should it be held. Other logins of the entity may
 * do so only if a reason was given: the scripts of one role share an entity, and must not take each other's approvals.
 */
export const approvalHeaders = (reason: string | undefined): NonNullable<ClientSettings['headers']> => [
  ['X-Coffer-Approval', reason ? 'request' : 'token'],
];

/** For a request that a command can do without: if it needs approval, it gets a 403 and is not stored. */
export const NEVER_HELD = { 'X-Coffer-Approval': 'check' };

/** Commands that recognize a held request and report what is missing or already done. */
const SELF_REPORTING: readonly string[] = [
  ...[
    'agent',
    'proxy',
    'mcp',
    'run',
    'access remove',
    'access request',
    'access end',
    'incident report',
    'incident respond',
    'incident dismiss',
    'sync preview',
    'sync status',
  ],
  ...['project create', 'project add', 'project remove', 'project delete'],
  ...['kv diff', 'kv expiring', 'kv export', 'kv import', 'kv promote'],
  ...[
    'operator import',
    'operator import plan',
    'operator import apply',
    'operator import verify',
    'operator upgrade check',
  ],
  ...['operator replication repeat-revocations', 'operator replication switch'],
];

/**
 * Whether a command prints nothing more once one of its requests is held, except the wrapping token. It would take that
 * token for the response, and report a success, an empty result or a wrong error.
 */
export const isMutedWhenHeld = (command: string): boolean => !SELF_REPORTING.includes(command);

/** A command may have read only to prepare a write, or to start a program. */
const READ_ONLY = 'The request is a read. Collecting prints its response, and does not resume this command.';

/** For standard error, which often goes to a log: so it has no wrapping token. */
export function howToCollect(
  program: string,
  { accessor, request }: HeldResponse,
  namespace: string | undefined,
): string {
  const rest = [...(namespace ? [`-namespace=${namespace}`] : []), accessor].map(shellWord).join(' ');
  return [
    'The request has not run: it is waiting for approval.',
    `  Follow it:      ${program} approval show ${rest}`,
    `  Once approved:  ${program} approval collect ${rest}`,
    ...(request.method === 'GET' ? [READ_ONLY] : []),
  ].join('\n');
}
