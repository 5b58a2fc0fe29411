import type { RequestEvent } from '@coffer/core-api';
import { memberOf, outcomeOf } from './log-entry.ts';
import type { LogEntry } from './log-entry.ts';

const CREATES_TOKEN = /^auth\/(token\/create(-orphan$|\/|$)|.+\/(login(\/|$)|callback$))|^sys\/mfa\/validate$/;
const RENEWS_TOKEN = /^auth\/token\/renew/;
const UNWRAPS = /^sys\/wrapping\/(unwrap|rewrap)$/;

/** What happened in a request. Searches and reports infer none of this themselves. */
export const eventsOf = (entry: LogEntry): readonly RequestEvent[] => entry.events ?? inferredEvents(entry);

/** For entries without `events`, which a log may still hold. */
function inferredEvents(entry: LogEntry): readonly RequestEvent[] {
  const { type, auth, request: { path = '', operation, data, wrap_ttl: ttl } = {}, response } = entry;
  if (type !== 'response') return [];
  const wrap = response?.wrap_info;
  const isWrapped = wrap !== undefined && memberOf(wrap, 'accessor') !== '';
  const origin = String(memberOf(wrap, 'creation_path'));
  const isOpaque =
    path === 'cubbyhole/response' && operation === 'read' && memberOf(auth, 'policies', '0') === 'response-wrapping';
  const isUnwrapped = entry.error === undefined && (isOpaque || UNWRAPS.test(path));
  // A wrapped response has its warnings inside, except that of a write during a drill.
  const hasWarning = isWrapped && !isUnwrapped && response?.warnings !== undefined;
  const isHeld = hasWarning && (operation === 'read' || memberOf(wrap, 'ttl') !== ttl);
  const isServed = entry.error === undefined && !isHeld;
  const hasToken = isServed && (isWrapped || response?.auth !== undefined);
  const isLogin = isServed && CREATES_TOKEN.test(path) && !path.startsWith('auth/token/');
  const isUndecided = auth?.policy_results === undefined;
  const events: readonly (RequestEvent | false)[] = [
    isHeld && 'held',
    (isLogin || (hasToken && isUndecided && entry.request?.mount_class === 'auth')) && 'login',
    hasToken && CREATES_TOKEN.test(path) && 'token-issued',
    hasToken && path === 'auth/token/create' && !memberOf(data, 'no_parent') && 'child-token',
    hasToken && RENEWS_TOKEN.test(path) && 'token-renewed',
    isUnwrapped && 'unwrapped',
    isUnwrapped && (response?.auth !== undefined || CREATES_TOKEN.test(origin)) && 'contains-token',
    isUnwrapped && RENEWS_TOKEN.test(origin) && 'contains-renewal',
    isWrapped && !isHeld && 'wrapped',
    isServed && isUndecided && !path.startsWith('auth/') && 'indirect',
    // The entry of a client's error repeats it as data.
    outcomeOf(entry) === 'failed' && response?.data === undefined && 'server-error',
  ];
  return events.filter((event) => event !== false);
}
