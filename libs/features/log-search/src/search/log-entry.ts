import type { RequestEvent } from '@coffer/core-api';
import { OWN_REASONS, REFUSALS } from '@coffer/core-audit/log-format';

/** How a request ended: `refused` is also a sign-in that failed. */
export const OUTCOMES = ['fine', 'refused', 'failed'] as const;
/** `begun`: the entry of a request that says nothing of its end. */
export type Outcome = (typeof OUTCOMES)[number] | 'begun';

/** Members of a whole entry that a search looks at. Each may be missing from a line. */
export interface LogEntry {
  readonly time?: string;
  readonly type?: string;
  readonly error?: string;
  /** Read it through `eventsOf`. */
  readonly events?: readonly RequestEvent[];
  readonly origin_namespace_id?: string;
  readonly auth?: Readonly<Record<string, unknown>> & {
    readonly accessor?: string;
    readonly display_name?: string;
    readonly entity_id?: string;
    readonly actor_entity_id?: string;
  };
  readonly request?: Readonly<Record<string, unknown>> & {
    readonly id?: string;
    readonly operation?: string;
    readonly mount_point?: string;
    readonly path?: string;
    readonly client_token_accessor?: string;
    readonly remote_address?: string;
    readonly namespace?: { readonly id?: string; readonly path?: string };
  };
  readonly response?: Readonly<Record<string, unknown>> & {
    readonly auth?: Readonly<Record<string, unknown>>;
  };
}

/** Undefined for a text that is not JSON. */
export function parsed(text: string): LogEntry | undefined {
  try {
    return JSON.parse(text) as LogEntry;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

export function memberOf(value: unknown, ...names: readonly string[]): unknown {
  let inner = value;
  for (const name of names) inner = (inner as Readonly<Record<string, unknown>> | null | undefined)?.[name];
  return inner;
}

/** The caller; undefined without a good token, where lines have an `auth` that says so, or none. */
const callerOf = ({ auth }: LogEntry): LogEntry['auth'] => (auth?.token_type === 'default' ? undefined : auth);

/** Within its namespace. Most lines have the namespace's path before it. */
export function mountPointOf({ request }: LogEntry): string | undefined {
  const above = request?.namespace?.path ?? '';
  return request?.mount_point?.startsWith(above) ? request.mount_point.slice(above.length) : request?.mount_point;
}

export function outcomeOf(entry: LogEntry): Outcome {
  const { type, error } = entry;
  if (error === undefined) return type === 'request' ? 'begun' : 'fine';
  // A sign-in has no caller yet, and each auth method has reasons of its own.
  const isSignIn = callerOf(entry) === undefined && mountPointOf(entry)?.startsWith('auth/');
  return REFUSALS.has(error) || isSignIn ? 'refused' : 'failed';
}

const CALLER = [
  'client_name',
  'display_name',
  'policies',
  'token_policies',
  'identity_policies',
  'policy_results',
  'entity_id',
  'actor_entity_id',
  'token_type',
];
const REQUEST = [
  'id',
  'operation',
  'mount_point',
  'mount_type',
  'namespace',
  'path',
  'reason',
  'remote_address',
  'remote_port',
];

/**
 * What of an entry is shown. A file may have lines of a time when the device had `log_raw`, with tokens and secrets in
 * clear. A hashed accessor vouches that the line has none: of all others only who asked for what, and whether they got
 * it, is shown. Whoever may search the log may not read every secret.
 */
export function shownOf(entry: LogEntry): LogEntry {
  const accessors = [entry.auth?.accessor, entry.response?.auth?.accessor];
  const isHashed = accessors.some((accessor) => typeof accessor === 'string' && accessor.startsWith('hmac-sha256:'));
  return isHashed ? entry : withoutValues(entry);
}

function withoutValues(entry: LogEntry): LogEntry {
  const { request, error } = entry;
  const auth = callerOf(entry);
  return {
    ...only({ ...entry }, ['time', 'type', 'events', 'origin_namespace_id']),
    ...(auth ? { auth: only(auth, CALLER) } : {}),
    ...(request ? { request: only(request, REQUEST) } : {}),
    ...(error !== undefined && OWN_REASONS.has(error) ? { error } : {}),
  };
}

const only = (from: Readonly<Record<string, unknown>>, names: readonly string[]): Readonly<Record<string, unknown>> =>
  Object.fromEntries(names.filter((name) => Object.hasOwn(from, name)).map((name) => [name, from[name]]));
