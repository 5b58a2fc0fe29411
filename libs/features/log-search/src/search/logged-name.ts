import { clientName } from '@coffer/kernel';
import type { ClientFacts } from '@coffer/kernel';
import { shownOf } from './log-entry.ts';
import type { LogEntry } from './log-entry.ts';

/** The name of a token in an entry: as logged, or else inferred from what a search shows of the entry. */
export function loggedName(entry: LogEntry, auth: LogEntry['auth']): string | undefined {
  if (typeof auth?.client_name === 'string') return auth.client_name;
  if (typeof auth?.display_name !== 'string') return undefined;
  // The metadata of a token in a response may be hashed.
  const metadata = (auth === entry.auth ? shownOf(entry).auth?.metadata : undefined) as ClientFacts['metadata'];
  const namespace = { path: entry.request?.namespace?.path ?? '' };
  return clientName({ displayName: auth.display_name, metadata, namespace });
}

/** Undefined for a request without a valid token. */
export const callerName = (entry: LogEntry): string | undefined => loggedName(entry, entry.auth);
