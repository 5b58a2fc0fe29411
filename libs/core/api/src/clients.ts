import type { JsonObject, LoginGrant, NamespaceRef } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { MountEntry, Route } from './mount-table.ts';
import type { Principal } from './authorization.ts';
import type { DependentsCaller } from './dependents.ts';

export interface MountGrant {
  readonly mount: MountEntry;
  readonly grant: LoginGrant;
}

/** The users, roles and groups of a namespace's auth methods. */
export interface NamespaceGrants {
  readonly grants: readonly MountGrant[];
  /** A sentence for each mount that cannot list them. */
  readonly unknown: readonly string[];
}

/** A person or workload, as an operator named it. */
export interface NamedClient {
  /** Accepted by `Clients.find` in the same namespace: `userpass/ann`, `team/entity/ann`. Never a credential. */
  readonly name: string;
  readonly namespace: NamespaceRef;
  /** Undefined for a user who never logged in, and for a role whose logins have different entities. */
  readonly entityId: string | undefined;
  /** The named user or role, and all others whose `alias` belongs to the same entity. */
  readonly grants: readonly MountGrant[];
  /** Of its logins' tokens, by `foldName`. They also find tokens from before an alias was moved or deleted. */
  readonly displayNames: readonly string[];
  /** Why it may have more: see `NamespaceGrants`. */
  readonly unknown: readonly string[];
}

/** A request to an auth method that may write or delete a user or role. */
export interface GrantRequest {
  readonly caller: DependentsCaller;
  readonly route: Route;
  /** The handler's fields. */
  readonly values: JsonObject;
  readonly isDeletion: boolean;
  /** See `SubrequestTarget.keepsAlias`. */
  readonly keepsAlias?: boolean | undefined;
}

/** Finds clients by the names that operators use. */
export interface Clients {
  /** Reads every user and role, and authorizes nothing. Token roles are no logins, and are left out. */
  grants(namespace: NamespaceRef): Promise<NamespaceGrants>;
  /**
   * A name may begin with a descendant namespace, if the caller may review or remove access there. The route must still
   * authorize its own operation in `NamedClient.namespace`.
   *
   * @param name `MOUNT/NAME` of a user, role or alias; `entity/NAME`; an entity ID; a bare name; or a name as screens
   * print it, such as `ann (userpass)` or `userpass-ann`
   * @throws RequestError `bad-request` if nothing has the name, or with the candidates if several clients have it
   */
  find(caller: Principal, namespace: NamespaceRef, name: string): Promise<NamedClient>;
  /** Whether `find` would find at least one client. */
  has(caller: Principal, namespace: NamespaceRef, name: string): Promise<boolean>;
  /**
   * Returns the IDs of the entities that have a name, for a route whose callers need not be allowed to know them. An
   * entity that the caller may not read is left out, as if it did not exist.
   */
  readableEntityIds(caller: Principal, namespace: NamespaceRef, name: string): Promise<readonly string[]>;
  /**
   * Call it before the handler of a request that may change a user or role.
   *
   * @returns what to call after the handler: it withdraws the access that the request has ended, and returns warnings
   */
  watch(tx: Transaction, request: GrantRequest): Promise<() => Promise<readonly string[]>>;
}
