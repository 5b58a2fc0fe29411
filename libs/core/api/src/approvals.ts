import type { JsonObject, NamespaceRef, Operation, OtherPath, TokenPreview, WritePreview } from '@coffer/sdk';
import type { RequiredMfa } from './step-up-mfa.ts';
import type { Capability } from './policies.ts';
import type { TokenEntry } from './tokens.ts';

/**
 * For a request that needs approval. `check`: deny it instead of holding it. `request`: hold it for the requester's
 * entity, so that a client need not store the wrapping token. `token`: the same, for the sending token alone. A held
 * request's response repeats either of the two.
 */
export const APPROVAL_HEADER = 'x-coffer-approval';

/** People of whom some have to approve: one factor of a control group. */
export interface ApprovalFactor {
  readonly name: string;
  readonly groupNames: readonly string[];
  /** Where `groupNames` are meant. Left out: in the namespace of the requester's token. */
  readonly namespaceId?: string | undefined;
  readonly groupIds: readonly string[];
  /** How many members of these groups. */
  readonly approvals: number;
  /** What the factor is asked for; left out: everything. */
  readonly capabilities?: readonly Capability[];
}

/** What has to be approved by others before it is done: all factors. */
export interface ControlGroup {
  /** How long a request waits at most; left out, as long as the cluster lets it. */
  readonly ttlSeconds?: number;
  readonly factors: readonly ApprovalFactor[];
}

/**
 * A stored path of a write that sets the members of a group: the path by name of that group, or of one above it. It
 * only decides whether a project's approval is needed, so its `onlyFor` is empty.
 */
export interface GroupWritePath extends OtherPath {
  readonly gainsMembers: boolean;
}

/** An approval, and in which groups who gave it was then. */
export interface Authorization {
  readonly entityId: string;
  readonly entityName: string;
  readonly clientName?: string;
  readonly groupIds: readonly string[];
  /** In the namespace of the policies that ask. */
  readonly groupNames: readonly string[];
  /** `namespaceId` of the factors that asked. */
  readonly namespaceId?: string | undefined;
  /** The approver's aliases at the time, as `<mount accessor>/<name>`. */
  readonly logins?: readonly string[];
  /** The approving request, to check at unwrapping that its policies still allow it. */
  readonly by?: { readonly token: TokenEntry; readonly namespace: NamespaceRef; readonly address: string } | undefined;
}

/** A request that waits for approvals, with all that it takes to do it later. */
export interface HeldRequest {
  readonly namespace: NamespaceRef;
  readonly path: string;
  readonly operation: Operation;
  readonly data: JsonObject;
  readonly wrapTtlSeconds?: number;
  /** For a write: its object when it was held. Never returned to a client. */
  readonly target?: TargetState | undefined;
  /** For a write: what it depends on. */
  readonly dependencies?: TargetState | undefined;
  /** What it would have changed when it was held. It has no values, and stays with the outcome. */
  readonly summary?: ChangeSummary | undefined;
  /** The token that it would have created when it was held; null if that would have failed. */
  readonly token?: TokenPreview | null | undefined;
  /** Of the mount that had its path. */
  readonly mountUuid?: string;
  /** The secret that it changes, and whether its sender could read that without approval. */
  readonly secret?:
    (Pick<WritePreview, 'action' | 'name'> & { readonly mount: string; readonly isReadable: boolean }) | undefined;
  readonly reason?: string | undefined;
  readonly clientName?: string;
  /** Of its wrapping token, once it is released. */
  readonly accessor?: string;
  /** The MFA methods that it passed when it was sent. */
  readonly verifiedMfa?: readonly RequiredMfa[];
  /** Of the token that sent it. */
  readonly saltedTokenId: string;
  readonly entityId: string;
  readonly entityName: string;
  /** `makerId` of that token. */
  readonly makerId?: string;
  /** `laterMakerIds` of that token. */
  readonly laterMakerIds?: readonly string[];
  /** Entity ids and aliases (`<mount accessor>/<name>`) that the requester and those makers had at the time. */
  readonly logins?: readonly string[];
  /** The requester may run or cancel it by its accessor, also with a later token. See `APPROVAL_HEADER`. */
  readonly isBoundToEntity?: boolean;
  /** The same, with the token that sent it. */
  readonly isBoundToToken?: boolean;
  readonly controlGroup: ControlGroup;
  /** Namespace of the policies that ask for it: names of groups are meant there. */
  readonly policyNamespaceId: string;
  readonly authorizations: readonly Authorization[];
}

/** Digests of a stored object. */
export interface TargetState {
  /** Of the storage entries that reading it takes, by key. */
  readonly entries: Readonly<Record<string, string>>;
  /** Of the result of that read, if it takes none from its transaction. For dependencies: of all entries. */
  readonly result?: string;
}

/** A `SecretChange` without its values, and the names that the request sends. */
export interface ChangeSummary {
  readonly fails?: boolean | undefined;
  readonly version?: number | undefined;
  readonly versions?: readonly number[] | undefined;
  readonly fields: readonly string[];
  readonly changes?:
    readonly { readonly key: string; readonly change: 'added' | 'changed' | 'removed' | 'unchanged' }[] | undefined;
}
