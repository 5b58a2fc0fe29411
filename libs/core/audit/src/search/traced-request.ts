import type { NamespaceRef } from '@coffer/sdk';
import { mountPointOf } from './log-entry.ts';
import type { LogEntry } from './log-entry.ts';

/** A token as an audit entry describes it. */
export interface LoggedToken {
  /** The token and its accessor, as far as the entry has them. Plaintext with `log_raw`: never show them. */
  readonly keys: readonly string[];
  readonly type?: string | undefined;
  readonly displayName?: string | undefined;
  readonly entityId?: string | undefined;
  readonly issuedMs?: number | undefined;
  readonly ttlSeconds?: number | undefined;
}

/** What incident response needs of an audit entry. It has nothing of the request's or the response's data. */
export interface TracedRequest {
  readonly id: string;
  readonly operation: string;
  readonly namespace: NamespaceRef;
  readonly path: string;
  /** Within the namespace, at the time of the request. */
  readonly mountPoint?: string | undefined;
  readonly mountAccessor?: string | undefined;
  readonly remoteAddress: string;
  readonly caller: LoggedToken;
  /** Tokens that the caller created or unwrapped, wrapping tokens included. */
  readonly obtained: readonly LoggedToken[];
  readonly leaseId?: string | undefined;
  /** The response had data, perhaps wrapped. */
  readonly hasData: boolean;
  /** The version of a secret that was read or written. */
  readonly version?: number | undefined;
}

/** Other responses with a token, such as that of a renewal, give the caller none. */
const GIVES_TOKEN = /^(auth\/token\/create(-orphan$|\/|$)|sys\/wrapping\/(unwrap|rewrap)$)/;

function memberOf(value: unknown, ...names: readonly string[]): unknown {
  let inner = value;
  for (const name of names) inner = (inner as Readonly<Record<string, unknown>> | null | undefined)?.[name];
  return inner;
}

const textOf = (value: unknown): string | undefined => (typeof value === 'string' && value !== '' ? value : undefined);
const numberOf = (value: unknown): number | undefined => (Number.isFinite(value) ? (value as number) : undefined);
const textsOf = (from: unknown, ...names: readonly string[]): readonly string[] =>
  names.flatMap((name) => textOf(memberOf(from, name)) ?? []);

/** The token and accessor of the caller. A token that was rejected stands only in the request. */
export function callerKeysOf({ auth, request }: LogEntry): readonly string[] {
  const keys = textsOf(auth, 'client_token', 'accessor');
  return keys.length > 0 ? keys : textsOf(request, 'client_token', 'client_token_accessor');
}

function tokenOf(auth: unknown): LoggedToken {
  const type = textOf(memberOf(auth, 'token_type'));
  return {
    keys: textsOf(auth, 'client_token', 'accessor'),
    type: type === 'default' ? undefined : type,
    displayName: textOf(memberOf(auth, 'display_name')),
    entityId: textOf(memberOf(auth, 'entity_id')),
    issuedMs: numberOf(Date.parse(textOf(memberOf(auth, 'token_issue_time')) ?? '')),
    ttlSeconds: numberOf(memberOf(auth, 'token_ttl')),
  };
}

function obtainedBy({ time = '', request, response }: LogEntry): readonly LoggedToken[] {
  const wrap = response?.wrap_info;
  const issuedMs = Date.parse(time);
  const given = [tokenOf(response?.auth), { keys: textsOf(wrap, 'wrapped_accessor') }];
  return [
    { keys: textsOf(wrap, 'token', 'accessor'), type: 'wrapping', issuedMs },
    ...(GIVES_TOKEN.test(request?.path ?? '') ? given : []),
  ].filter(({ keys }) => keys.length > 0);
}

export function tracedOf(entry: LogEntry): TracedRequest {
  const { request = {}, response } = entry;
  return {
    id: request.id ?? '',
    operation: request.operation ?? '',
    namespace: { id: request.namespace?.id ?? '', path: request.namespace?.path ?? '' },
    path: request.path ?? '',
    mountPoint: mountPointOf(entry),
    mountAccessor: textOf(request.mount_accessor),
    remoteAddress: request.remote_address ?? '',
    caller: { ...tokenOf(entry.auth), keys: callerKeysOf(entry) },
    obtained: obtainedBy(entry),
    leaseId: textOf(memberOf(response, 'secret', 'lease_id')),
    hasData: response?.data !== undefined || response?.wrap_info !== undefined,
    version: numberOf(memberOf(response, 'data', 'metadata', 'version') ?? memberOf(response, 'data', 'version')),
  };
}
