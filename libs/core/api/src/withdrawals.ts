/* Access ends with the user, role, auth method or entity that it came from. */
import type { MaybePromise } from '@coffer/kernel';
import type { LoginGrant, NamespaceRef } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { LiveMount } from './mount-table.ts';

/** A user, role or auth method whose deletion ends a token. */
export interface TokenSource {
  /** A digest of its mount's path, its type and its name. */
  readonly id: string;
  /** Tells it from deleted ones of the same name. It is absent if none had been deleted when the token was issued. */
  readonly generation?: string | undefined;
}

/** A token, or something that was obtained with one and ends with the same sources. */
export interface SourcedCredential {
  readonly sources?: readonly TokenSource[] | undefined;
  readonly createdMs: number;
}

/** Names a user, role, group or configuration of an auth method. */
export type GrantName = Pick<LoginGrant, 'type' | 'name' | 'loginPath'>;

/** How a user, role or configuration has changed on this cluster. */
export interface GrantChanges {
  /** It has lost a policy, or got tighter CIDR blocks. */
  readonly isNarrowed: boolean;
  /** Whether that restricts its tokens depends on the policy's text, which can change later. */
  readonly hasGainedPolicy: boolean;
  /** It may reject a login that it accepted before. See `LoginGrant.bindings`. */
  readonly hasTighterBindings: boolean;
}

/** The entities of a user who is deleted. */
export interface UserEntities {
  /** All that the user has logged in as. */
  readonly entityIds: readonly string[];
  /** The one whose alias is deleted with the user. */
  readonly formerEntityId: string | undefined;
}

/** Each change takes effect with its transaction. Tokens and leases are then revoked in the background. */
export interface Withdrawals {
  /** Ends the tokens of a deleted user or role. It also revokes a user's leases, while a role's leases run out. */
  withdrawGrant(tx: Transaction, mount: LiveMount, grant: GrantName, user?: UserEntities): Promise<void>;
  /** Ends the batch tokens of an auth method that is disabled or moved, and revokes their leases. */
  withdrawMount(tx: Transaction, namespace: NamespaceRef, prefix: string): Promise<void>;
  /** Revokes the leases of an entity that is disabled or deleted. The entity's state denies its tokens. */
  withdrawEntity(tx: Transaction, namespaceId: string, entityIds: readonly string[]): void;
  /** From now on, renewals compare the tokens of this user, role or configuration with what a new login would get. */
  markChanged(tx: Transaction, mount: LiveMount, grant: GrantName, change: GrantChanges): Promise<void>;
  /** Returns the ID of the entity whose alias was deleted with a user. */
  formerEntityOf(mount: LiveMount, userName: string): Promise<string | undefined>;
  /** The `TokenSource.id` of a user or role. */
  sourceIdOf(mount: LiveMount, grant: GrantName): string;
  /** Whether a token, or one of its ancestors, was issued with this user or role. */
  comesFrom(token: SourcedCredential, mount: LiveMount, grant: GrantName): boolean;
  isWithdrawn(reader: Pick<Transaction, 'getParsed'>, credential: SourcedCredential): MaybePromise<boolean>;
}
