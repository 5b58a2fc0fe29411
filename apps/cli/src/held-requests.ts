import type { ClientSettings, HeldResponse } from '@coffer/api-client';

/**
 * The headers with which a request can be collected by its accessor, should it be held. Other logins of the entity may
 * do so only if a reason was given: the scripts of one role share an entity, and must not take each other's approvals.
 */
export const approvalHeaders = (reason: string | undefined): NonNullable<ClientSettings['headers']> =>
  reason
    ? [
        ['X-Coffer-Approval', 'request'],
        ['X-Coffer-Reason', encodeURIComponent(reason.toWellFormed())],
      ]
    : [['X-Coffer-Approval', 'token']];

/** A command may have read only to prepare a write, or to start a program. */
const READ_ONLY = 'The request is a read. Collecting prints its response, and does not resume this command.';

/** For standard error, which often goes to a log: so it has no wrapping token. */
export function howToCollect(
  program: string,
  { accessor, request }: HeldResponse,
  namespace: string | undefined,
): string {
  const word = (text: string): string => (/^[\w./=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);
  const rest = [...(namespace ? [`-namespace=${namespace}`] : []), accessor].map(word).join(' ');
  return [
    'The request has not run: it is waiting for approval.',
    `  Follow it:      ${program} approval show ${rest}`,
    `  Once approved:  ${program} approval collect ${rest}`,
    ...(request.method === 'GET' ? [READ_ONLY] : []),
  ].join('\n');
}
