import type { MaybePromise } from '@coffer/kernel';
import type { ReadableView } from './storage-view.ts';

/** One row of `EngineType.roles`: a kind of role with which a mount issues credentials. */
export interface RoleKind {
  /** Each key of the mount's view that begins with this prefix is a role. The rest is its name. */
  readonly records: { readonly prefix: string };
  /** The API path before a role's name, such as `roles/`. */
  readonly folder: string;
  /**
   * Matches the patterns of the paths that use such a role, such as `creds/:name`. Their parameter `role`, `role_name`
   * or `name` names it. A path without one may have used any role of the mount.
   */
  readonly usedBy: RegExp;
  /** For static roles, which store the credentials that they serve. At most one kind of an engine has this. */
  readonly credentials?: RoleCredentials;
  /** Whether a role has an account in another system that no lease ends. `EngineType.deleteAccounts` deletes those. */
  readonly ownsAccount?: (view: ReadableView, name: string) => MaybePromise<boolean>;
}

/** Tells incident response what static roles store. Both functions return undefined for a role that does not exist. */
export interface RoleCredentials {
  /** The API path before a role's name that returns them, such as `static-creds/`. */
  readonly folder: string;
  /** The valid passwords and keys, also those of a user who is not served. They are compared, and never shown. */
  readonly values: (view: ReadableView, name: string) => Promise<readonly string[] | undefined>;
  /** With this, a response sends `revoke_former=true` to `rotate-role`, and checks that none of them is left. */
  readonly servedPasswords?: (view: ReadableView, name: string) => Promise<ServedPasswords | undefined>;
}

/** The current passwords of a static role. */
export interface ServedPasswords {
  /** One for each of its users; empty for one who has no served password. They are neither stored nor shown. */
  readonly digests: readonly string[];
  /** When the oldest was first served, in wall-clock milliseconds; 0 if that is unknown. */
  readonly sinceMs: number;
}
