import type { RequestEvent } from '@coffer/core-api';
import type { Response } from '@coffer/sdk';
import type { ServingRun } from './run.ts';

/** What a served request did, for its audit entry. @param content the response before it was wrapped */
export function eventsOf(run: ServingRun, response?: Response, content = response): readonly RequestEvent[] {
  const { unwrapped, path, token } = run;
  const { auth } = unwrapped ?? content ?? {};
  const events: RequestEvent[] = [];
  if (run.authorizations) events.push('released');
  // MFA validation completes a login.
  if (path.login || (auth && !token && !unwrapped)) events.push('login');
  if (unwrapped) events.push('unwrapped');
  if (auth && unwrapped) events.push(auth.isRenewal ? 'contains-renewal' : 'contains-token');
  else if (auth) events.push(auth.isRenewal ? 'token-renewed' : 'token-issued');
  if (events.includes('token-issued') && !auth?.orphan) events.push('child-token');
  // A replication activation token only has the form of a wrapping token.
  if (response?.wrapInfo?.accessor) events.push('wrapped');
  return events;
}
