/* What a static role stores of its users. With two, a rotation changes the idle one's password and then serves it. */
import { hash } from 'node:crypto';
import type { ChangingPassword, ServedPasswords } from '@coffer/sdk';
import type { Rotation } from './rotation.ts';

/** The members of a static role that belong to one user. An engine may add its own. */
export interface RoleUser {
  readonly username: string;
  /** Empty until it has been served. Secret. */
  readonly password: string;
}

/** The state of a role that has an `alternate_username`. */
export interface Alternation<U extends RoleUser = RoleUser> {
  /** The user who is not served. Clients may still use its password, and the next rotation changes it. */
  readonly idle: U;
  /** When its password was first served, in wall-clock milliseconds, if that is known. */
  readonly idleSinceMs?: number | undefined;
  /** Whether the served user is the one of `alternate_username`. */
  readonly servesAlternate: boolean;
  /** Set by `skip_import_rotation`: a rotation serves the idle user without trying its login. */
  readonly skipsLoginCheck?: boolean | undefined;
  /** During `revoke_former`: the rotation changes the served user's password, and switches nothing. */
  readonly keepsServedUser?: boolean | undefined;
}

/** A static role. Its own `username` and `password` are always those that clients get. */
export interface StaticUser<U extends RoleUser = RoleUser> extends RoleUser, ChangingPassword {
  readonly rotation: Rotation;
  /** Wall-clock milliseconds. */
  readonly changedMs?: number;
  readonly nextChangeMs: number;
  readonly alternation?: Alternation<U> | undefined;
}

/** A role's users by the fields that named them, which no rotation changes. */
export function configuredUsers<U extends RoleUser>(
  role: StaticUser<U> & NoInfer<U>,
): { readonly primary: U; readonly alternate: U | undefined } {
  const { alternation } = role;
  if (alternation?.servesAlternate) return { primary: alternation.idle, alternate: role };
  return { primary: role, alternate: alternation?.idle };
}

/** Whether the role's `nextPassword` is meant for the user who is served now. */
export const rotatesServedUser = ({ alternation }: StaticUser): boolean =>
  alternation === undefined || alternation.keepsServedUser === true;

/** The served user, and then the idle one if there is one. */
export function usersOf<U extends RoleUser>(role: StaticUser<U> & NoInfer<U>): readonly U[] {
  return role.alternation ? [role, role.alternation.idle] : [role];
}

/** The names in the response to a read of the role. Only `active_username` changes with a rotation. */
export function describeUsers(role: StaticUser): {
  readonly username: string;
  readonly alternate_username?: string;
  readonly active_username?: string;
} {
  const { primary, alternate } = configuredUsers(role);
  if (!alternate) return { username: primary.username };
  return { username: primary.username, alternate_username: alternate.username, active_username: role.username };
}

/** See `RoleCredentials.servedPasswords`. */
export function servedPasswordsOf(role: StaticUser | undefined): ServedPasswords | undefined {
  if (!role) return undefined;
  const { alternation, changedMs } = role;
  const digestOf = ({ username, password }: RoleUser): string =>
    password === '' ? '' : hash('sha256', `${username}\n${password}`, 'hex');
  const sinceMs = alternation?.idle.password ? alternation.idleSinceMs : changedMs;
  return { digests: usersOf(role).map(digestOf), sinceMs: sinceMs ?? 0 };
}

/** The passwords that may be valid: an unfinished rotation may have set the next one. */
export function passwordsOf(role: StaticUser): readonly string[] {
  return [...usersOf(role).map(({ password }) => password), ...(role.nextPassword ? [role.nextPassword] : [])];
}

/** Warns of what stays valid after the deletion of a role that has two users. */
export function warnOfKeptPasswords(role: StaticUser | undefined, warn: (text: string) => void): void {
  if (!role?.alternation) return;
  const names = `"${role.username}" and "${role.alternation.idle.username}"`;
  warn(`${names} keep their passwords, which are no longer rotated: change them, or remove the users`);
}

/** What to do about a role whose rotations a restore or a failover has lost. */
export function lostRotationRemedy(name: string, hadAlternate: boolean): string {
  if (!hadAlternate) return `The served password is outdated. Write rotate-role/${name} in this mount.`;
  return (
    'The passwords of both users may be outdated. Check the alternate_username of the role, and write ' +
    `rotate-role/${name} in this mount with revoke_former=true.`
  );
}
