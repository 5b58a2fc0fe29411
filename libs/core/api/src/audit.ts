import type { MaybePromise } from '@coffer/kernel';
import type { Request, Response, TokenAuth } from '@coffer/sdk';
import type { AuditCoverage, ChainHead } from './audit-coverage.ts';
import type { AuditDeviceRecord } from './cluster-record.ts';
import type { Decision } from './decision.ts';
import type { MountEntry } from './mount-table.ts';
import type { TokenEntry } from './tokens.ts';
import type { HeldRequest } from './approvals.ts';

/** Which names of a request's fields an audit line may show: any other may be a part of the body that was misread. */
export interface AuditedNames {
  /** Names that the path declares. */
  readonly declared: readonly string[];
  /** The path takes any names, as version 1 of KV does. */
  readonly arbitrary: boolean;
}

/** What an audit line is made of. */
export interface AuditEvent {
  readonly request: Request;
  readonly operation: string;
  readonly mount?: MountEntry | undefined;
  /** The mount is one of those that are always there. */
  readonly isBuiltIn?: boolean;
  /** The path is open to all. */
  readonly needsNoToken?: boolean;
  readonly token?: TokenEntry | undefined;
  /** Those that the token has by its entity and the groups of that. */
  readonly identityPolicies?: readonly string[] | undefined;
  readonly decision?: Decision | undefined;
  /** Names of request and response fields that are shown in clear. */
  readonly publicRequestKeys: readonly string[];
  readonly publicResponseKeys: readonly string[];
  /** Names of fields that are secret: all below them is hashed, in request and answer, at any depth. */
  readonly secretNames: ReadonlySet<string>;
  readonly requestNames: AuditedNames;
  readonly response?: Response | undefined;
  readonly warnings?: readonly string[] | undefined;
  /** The token in the answer. */
  readonly auth?: TokenAuth | undefined;
  /** The token that a login has made, also where the answer is wrapped. */
  readonly login?: TokenAuth | undefined;
  /** The client's error text, hashed where it is not from the table. */
  readonly error?: string | undefined;
  /** Milliseconds since 1970. */
  readonly atMs: number;
  /** The same list for both entries of a request. The broker notes in it what they have in common. */
  readonly notes?: unknown[];
  /** Of a response. Undefined only where a stored response without them is replayed. */
  readonly events?: readonly RequestEvent[] | undefined;
  /** Of a request that a control group has released. */
  readonly approval?: Pick<HeldRequest, 'accessor' | 'authorizations' | 'reason'> | undefined;
  /** Of a copy in another namespace: the ID of the one to which the request was sent. */
  readonly originNamespaceId?: string | undefined;
}

/** The values of `events` in a response entry. docs/operations/audit.md defines them. */
export type RequestEvent =
  | ('held' | 'released' | 'indirect' | 'server-error')
  | ('login' | 'token-issued' | 'child-token' | 'token-renewed')
  | ('wrapped' | 'unwrapped' | 'contains-token' | 'contains-renewal');

/**
 * Writes to all audit devices. Resolves at once where there is none. Where there are some, resolves as soon as one has
 * the line; rejects when all failed, and then the request is not served.
 */
export interface AuditBroker {
  readonly enabled: boolean;
  /** Whether something that is asked now can be recorded, as far as known: a device works, or none is enabled. */
  readonly works: boolean;
  /** The stored devices have changed, and this node has not opened them yet. */
  readonly isReloading?: boolean;
  request(event: AuditEvent): MaybePromise<void>;
  response(event: AuditEvent): MaybePromise<void>;
}

export interface ChainKeyVersion {
  readonly key: Uint8Array;
  /** It authenticates no entry with a later time, in milliseconds since 1970. */
  readonly validUntilMs: number;
}

/** What audit devices keep on this node. */
export interface AuditLogs {
  /** The devices that are enabled. */
  list(): readonly AuditDeviceRecord[];
  /** What a text looks like in the lines of a device. @throws RequestError for an unknown one */
  hash(path: string, text: string): string;
  /** Files with the lines of a device; undefined for one that keeps none, or does not work here. */
  files(path: string): Promise<readonly string[] | undefined>;
  /** The chain that this node is writing to a device, if any. Entries up to the head are no longer in flight. */
  head(path: string): Promise<ChainHead | undefined>;
  /** Copies of the keys of the hash chains, the oldest first, for the caller to wipe. */
  chainKeys(): readonly ChainKeyVersion[];
  /** On the active node; undefined until the cluster has a device. @throws StorageError */
  coverage(): Promise<AuditCoverage | undefined>;
}
