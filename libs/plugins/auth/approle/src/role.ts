import { boundsDigest, collection, foldName, singleton } from '@coffer/sdk';
import type { TokenParameters } from '@coffer/sdk';

/** A role, stored under the lower-cased name. Durations in seconds. */
export interface Role {
  readonly name: string;
  readonly roleId: string;
  /** Set once the role ID has been replaced. */
  readonly hasReplacedRoleId?: true | undefined;
  /** Whether a login needs a secret id. */
  readonly bindSecretId: boolean;
  readonly localSecretIds: boolean;
  readonly secretIdBoundCidrs: readonly string[] | null;
  /** 0: without limit. */
  readonly secretIdNumUses: number;
  readonly secretIdTtlSeconds: number;
  /** True compares policies at each renewal, and false at none. Unset, the server does once the role is narrowed. */
  readonly renewalChecksPolicies?: boolean | undefined;
  readonly parameters: TokenParameters;
  /** See `deprecatedFields`. */
  readonly older?: readonly string[];
  /** Names the secret ids of this role; a role made anew under the same name has another. */
  readonly secretIdSalt: string;
  /** Of a role that came from another server: the key of the HMACs under which its secret ids were stored there. */
  readonly formerKey?: string;
}

/** A secret id, stored under its HMAC below the role's salt, never in clear. Times in milliseconds since 1970. */
export interface SecretId {
  readonly accessor: string;
  readonly createdMs: number;
  readonly updatedMs: number;
  /** 0: never. */
  readonly expiresMs: number;
  readonly ttlSeconds: number;
  /** 0: without limit. */
  readonly numUses: number;
  readonly metadata: Readonly<Record<string, string>>;
  readonly cidrList: readonly string[];
  readonly tokenBoundCidrs: readonly string[];
}

export const roles = collection<Role>('role/');
/**
 * Names of roles by HMAC of the role id. The record stays when the ID is replaced or the role is deleted: the ID is
 * the name of an alias, so the next role that takes it is warned that it inherits the first one's entity.
 */
export const roleIds = collection<string>('role-id/');
/** `<role's salt>/<HMAC>` → the secret id. Those of another server have its HMAC, behind `former-`. */
export const secretIds = collection<SecretId>('secret-id/');
/** `<role's salt>/<accessor>` → the HMAC: an accessor is good for its own role only (CVE-2023-24999). */
export const secretIdAccessors = collection<string>('accessor/');

/**
 * The secret IDs that were destroyed on request, by accessor: when, and until when that is remembered, in milliseconds
 * since 1970. Their tokens do not renew, unlike those of a secret ID that has expired or is used up.
 */
export const destroyedSecretIds = collection<{ readonly destroyedMs: number; readonly untilMs: number }>('destroyed/');
/** The time of the latest destruction that is no longer remembered. */
export const forgottenUpToMs = singleton<number>('destroyed-forgotten');

export const roleKey = foldName;

/** What a login records of the role ID. */
export const roleIdDigest = ({ roleId }: Role): string => boundsDigest(roleId);

/** What a role requires of a login. */
export const boundsOf = (role: Role): unknown => [role.roleId, role.bindSecretId, role.secretIdBoundCidrs ?? []];
