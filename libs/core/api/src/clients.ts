import type { LoginGrant, NamespaceRef } from '@coffer/sdk';
import type { MountEntry } from './mount-table.ts';
import type { Principal } from './authorization.ts';

export interface MountGrant {
  readonly mount: MountEntry;
  readonly grant: LoginGrant;
}

/** A person or workload, as an operator named it. */
export interface NamedClient {
  /** Unambiguous, and accepted by `Clients.find`: `userpass/ann`, `approle/ci`, `entity/ann`. Never a credential. */
  readonly name: string;
  readonly namespace: NamespaceRef;
  /** Undefined for a user who never logged in, and for a role whose logins have different entities. */
  readonly entityId: string | undefined;
  /** The named user or role, and all others whose `alias` belongs to the same entity. */
  readonly grants: readonly MountGrant[];
}

/** Finds clients by the names that operators use. */
export interface Clients {
  /**
   * @param name `MOUNT/NAME` of a user, role or alias; `entity/NAME`; an entity ID; or a bare name
   * @throws RequestError `bad-request` if nothing has the name, or with the candidates if several clients have it
   */
  find(caller: Principal, namespace: NamespaceRef, name: string): Promise<NamedClient>;
}
