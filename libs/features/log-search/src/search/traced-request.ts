import type { RequestEvent } from '@coffer/core-api';
import type { NamespaceRef } from '@coffer/sdk';
import { eventsOf } from './entry-events.ts';
import { memberOf, mountPointOf } from './log-entry.ts';
import type { LogEntry } from './log-entry.ts';
import { loggedName } from './logged-name.ts';
import { carriesValue } from './value-entries.ts';
import type { WantedValue } from './value-entries.ts';

/** A token as an audit entry describes it. */
export interface LoggedToken {
  /** The token and its accessor, as far as the entry has them. Plaintext with `log_raw`: never show them. */
  readonly keys: readonly string[];
  readonly type?: string | undefined;
  readonly displayName?: string | undefined;
  readonly clientName?: string | undefined;
  readonly entityId?: string | undefined;
  /** See `TokenEntry.actorId`. Some entries have only `agentId`. */
  readonly actorId?: string | undefined;
  /** The registration of that agent. */
  readonly agentId?: string | undefined;
  readonly issuedMs?: number | undefined;
  /** To the millisecond, from the entry that created a batch token. Some entries lack it. */
  readonly exactIssuedMs?: number | undefined;
  readonly ttlSeconds?: number | undefined;
  /** This and the rest are known from the request that created it. */
  readonly namespaceId?: string | undefined;
  /** False if it may be an orphan. */
  readonly hasParent?: boolean | undefined;
  readonly isLogin?: boolean | undefined;
  /** When that request ended. */
  readonly loggedMs?: number | undefined;
}

/** A wrapping token that a response carried. */
export interface Wrapped {
  readonly token: LoggedToken;
  /** It wraps a batch token, which has no accessor: only the entry of its unwrapping names that. */
  readonly hidesToken: boolean;
  readonly isRenewal: boolean;
  /** It wraps nothing: it is a credential that is returned in this form, such as a DR activation token. */
  readonly isCredential?: boolean;
  readonly expiresMs?: number | undefined;
}

/** A wrapping token that a request unwrapped or rewrapped. */
export interface Unwrapped {
  readonly token: LoggedToken;
  /** The response was read from `cubbyhole/response`, as one text: the entry names no token or lease in it. */
  readonly isOpaque: boolean;
}

/** Names of the fields that paths declare in `PathTraits.issues`. */
export interface CredentialFields {
  readonly idFields?: readonly string[];
  readonly loginFields?: readonly string[];
}

/** What incident response needs of an audit entry. Of its data, it has only the `CredentialFields`, as logged. */
export interface TracedRequest {
  readonly id: string;
  readonly operation: string;
  readonly namespace: NamespaceRef;
  readonly path: string;
  /** Within the namespace, at the time of the request. */
  readonly mountPoint?: string | undefined;
  readonly mountAccessor?: string | undefined;
  readonly mountType?: string | undefined;
  readonly remoteAddress: string;
  readonly caller: LoggedToken;
  /** Tokens that the caller created or unwrapped. */
  readonly obtained: readonly LoggedToken[];
  readonly wrapped?: Wrapped | undefined;
  readonly unwrapped?: Unwrapped | undefined;
  readonly leaseId?: string | undefined;
  /** It awaits approval: nothing was read or changed. */
  readonly isHeld?: boolean;
  /** See `AuditEvent.originNamespaceId`. */
  readonly originNamespaceId?: string | undefined;
  /** The response had data, perhaps wrapped. */
  readonly hasData: boolean;
  /** Part of another request, such as the source or destination of a copy. Its entry has no response data. */
  readonly isIndirect: boolean;
  /** It sent or returned the `WantedValue` as a whole text. */
  readonly hasValue?: boolean | undefined;
  /** The version of a secret that was read or written. */
  readonly version?: number | undefined;
  /** It failed, but not for a fault of the client: a write may have taken effect. */
  readonly isInDoubt?: boolean;
  /** Values of `idFields`, in the request and in the response. */
  readonly sentIds?: Readonly<Record<string, string>> | undefined;
  readonly returnedIds?: Readonly<Record<string, string>> | undefined;
  /** `wrapped_accessor` of a wrapped response. */
  readonly wrappedId?: string | undefined;
  /** Values of `loginFields` that the response carried, and that a successful login was made with. */
  readonly issuedSecrets?: readonly string[] | undefined;
  readonly presentedSecrets?: readonly string[] | undefined;
}

type Events = ReadonlySet<RequestEvent>;

const textOf = (value: unknown): string | undefined => (typeof value === 'string' && value !== '' ? value : undefined);
const numberOf = (value: unknown): number | undefined => (Number.isFinite(value) ? (value as number) : undefined);
const textsOf = (from: unknown, ...names: readonly string[]): readonly string[] =>
  names.flatMap((name) => textOf(memberOf(from, name)) ?? []);

/** The token and accessor of the caller. A token that was rejected stands only in the request. */
function callerKeysOf({ auth, request }: LogEntry): readonly string[] {
  const keys = textsOf(auth, 'client_token', 'accessor');
  return keys.length > 0 ? keys : textsOf(request, 'client_token', 'client_token_accessor');
}

function tokenOf(entry: LogEntry, auth: LogEntry['auth']): LoggedToken {
  const type = textOf(memberOf(auth, 'token_type'));
  const issueTime = textOf(memberOf(auth, 'token_issue_time')) ?? '';
  const issuedMs = numberOf(Date.parse(issueTime));
  const isAgent = type === 'batch' && textOf(memberOf(auth, 'display_name'))?.startsWith('agent-');
  const agentId = isAgent ? textOf(memberOf(auth, 'metadata', 'agent_id')) : undefined;
  // The logged TTL of an agent's JWT is what was left of it.
  const ageSeconds = agentId && issuedMs ? Math.ceil((Date.parse(entry.time ?? '') - issuedMs) / 1000) : 0;
  const ttlSeconds = numberOf(memberOf(auth, 'token_ttl'));
  return {
    keys: textsOf(auth, 'client_token', 'accessor'),
    type: type === 'default' ? undefined : type,
    displayName: textOf(memberOf(auth, 'display_name')),
    clientName: loggedName(entry, auth),
    entityId: textOf(memberOf(auth, 'entity_id')),
    actorId: textOf(memberOf(auth, 'actor_entity_id')),
    issuedMs,
    exactIssuedMs: issueTime.includes('.') ? issuedMs : undefined,
    ttlSeconds: ttlSeconds && ttlSeconds + ageSeconds,
    agentId,
  };
}

function creationOf({ time = '', request }: LogEntry, events: Events): Omit<LoggedToken, 'keys'> {
  return {
    namespaceId: request?.namespace?.id,
    hasParent: events.has('child-token'),
    isLogin: events.has('login'),
    loggedMs: Date.parse(time),
  };
}

const givesToken = (events: Events): boolean => events.has('token-issued') || events.has('contains-token');

function obtainedBy(entry: LogEntry, events: Events): readonly LoggedToken[] {
  const { response } = entry;
  const wrap = response?.wrap_info;
  // An unwrapped renewal shows its token.
  if (!givesToken(events) && !(events.has('contains-renewal') && wrap === undefined)) return [];
  const place = events.has('token-issued') && creationOf(entry, events);
  // The caller of a wrapped login is the token in it.
  const isWrappedLogin = events.has('wrapped') && events.has('login') && !entry.auth?.policy_results;
  return [tokenOf(entry, isWrappedLogin ? entry.auth : response?.auth), { keys: textsOf(wrap, 'wrapped_accessor') }]
    .filter(({ keys }) => keys.length > 0)
    .map((token) => ({ ...token, ...place }));
}

function wrappedBy(entry: LogEntry, events: Events): Wrapped | undefined {
  const { time = '', response } = entry;
  const wrap = response?.wrap_info;
  const keys = textsOf(wrap, 'token', 'accessor');
  if (keys.length === 0) return undefined;
  return {
    token: { keys, issuedMs: Date.parse(time), ...creationOf(entry, events) },
    hidesToken: givesToken(events) && memberOf(wrap, 'wrapped_accessor') === undefined,
    isRenewal: events.has('token-renewed') || events.has('contains-renewal'),
    isCredential: !events.has('wrapped') && !events.has('held'),
    expiresMs: numberOf(
      Date.parse(textOf(memberOf(wrap, 'creation_time')) ?? '') + Number(memberOf(wrap, 'ttl')) * 1000,
    ),
  };
}

function unwrappedBy(entry: LogEntry): Unwrapped | undefined {
  const { request } = entry;
  const isOpaque = request?.path === 'cubbyhole/response';
  const sent = isOpaque ? [] : textsOf(request?.data, 'token');
  const keys = sent.length > 0 ? sent : callerKeysOf(entry);
  return keys.length > 0 ? { token: { keys }, isOpaque } : undefined;
}

function hasData({ response }: LogEntry): boolean {
  const data = response?.data;
  // A deleted version of a KV secret is a 404 with its metadata.
  const isDeleted = memberOf(data, 'data') === null && memberOf(data, 'metadata', 'deletion_time') !== undefined;
  return response?.wrap_info !== undefined || (data !== undefined && !isDeleted);
}

/** A client may send a text as a number, which the log shows as it is. */
function valuesOf(data: unknown, names: readonly string[]): Readonly<Record<string, string>> | undefined {
  const found = names.flatMap((name) => {
    const value = textOf(memberOf(data, name)) ?? numberOf(memberOf(data, name))?.toString();
    return value === undefined ? [] : [[name, value] as const];
  });
  return found.length > 0 ? Object.fromEntries(found) : undefined;
}

/** The secrets of a login, and the serial number of its client certificate. */
function presentedBy({ auth, request }: LogEntry, loginFields: readonly string[]): readonly string[] | undefined {
  const presented = [
    ...Object.values(valuesOf(request?.data, loginFields) ?? {}),
    ...textsOf(memberOf(auth, 'metadata'), 'serial_number'),
  ];
  return presented.length > 0 ? presented : undefined;
}

function credentialsOf(
  entry: LogEntry,
  events: Events,
  { idFields = [], loginFields = [] }: CredentialFields,
): Partial<TracedRequest> {
  const { request: { operation, path = '', data } = {}, response } = entry;
  if (entry.error !== undefined || (operation !== 'update' && operation !== 'create')) return {};
  const issued =
    path.startsWith('auth/') || events.has('unwrapped') ? valuesOf(response?.data, loginFields) : undefined;
  const presented = events.has('login') ? presentedBy(entry, loginFields) : undefined;
  // A client may send an old token along with a login, which owes nothing to that token.
  const isOtherLogin = entry.auth?.token_type === 'default' && !presented && !events.has('unwrapped');
  return {
    sentIds: valuesOf(data, idFields),
    returnedIds: valuesOf(response?.data, idFields),
    wrappedId: textOf(memberOf(response, 'wrap_info', 'wrapped_accessor')),
    issuedSecrets: issued && !isOtherLogin ? Object.values(issued) : undefined,
    presentedSecrets: presented,
  };
}

export function tracedOf(
  entry: LogEntry,
  fields: CredentialFields & { readonly value?: WantedValue } = {},
): TracedRequest {
  const { request = {}, response, origin_namespace_id: originNamespaceId } = entry;
  const events = new Set(eventsOf(entry));
  const mountPoint = mountPointOf(entry);
  // A copy may name the mount that the request acted on, which did not serve it.
  const hasMount = originNamespaceId === undefined || request.path?.startsWith(mountPoint ?? '');
  return {
    id: request.id ?? '',
    operation: request.operation ?? '',
    namespace: { id: request.namespace?.id ?? '', path: request.namespace?.path ?? '' },
    path: request.path ?? '',
    ...(hasMount && { mountPoint, mountAccessor: textOf(request.mount_accessor) }),
    mountType: textOf(request.mount_type),
    originNamespaceId,
    remoteAddress: request.remote_address ?? '',
    caller: { ...tokenOf(entry, entry.auth), keys: callerKeysOf(entry) },
    obtained: obtainedBy(entry, events),
    wrapped: wrappedBy(entry, events),
    unwrapped: events.has('unwrapped') ? unwrappedBy(entry) : undefined,
    isHeld: events.has('held'),
    leaseId: textOf(memberOf(response, 'secret', 'lease_id')),
    hasData: hasData(entry),
    hasValue: fields.value && carriesValue(entry, fields.value),
    isIndirect: events.has('indirect'),
    version: numberOf(memberOf(response, 'data', 'metadata', 'version') ?? memberOf(response, 'data', 'version')),
    isInDoubt: events.has('server-error'),
    ...credentialsOf(entry, events, fields),
  };
}
