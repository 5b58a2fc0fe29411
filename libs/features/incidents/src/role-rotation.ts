import type { LiveMount, Subrequest } from '@coffer/core-api';
import { roleCredentialsOf } from '@coffer/core-engine-host';
import { badRequest, collection } from '@coffer/sdk';
import type { ServedPasswords, SessionFinding } from '@coffer/sdk';
import { rotatePathOf } from './exposed-targets.ts';
import type { OpenSessions } from './open-sessions.ts';

/** A static role that can be rotated, and when its credentials last leaked. */
export interface LeakedRole {
  readonly mount: LiveMount;
  readonly name: string;
  readonly readMs: number;
  /** It is known to have the leaked credentials now, whatever a response did before. */
  readonly isCurrent?: boolean;
}

interface RoleRotation {
  readonly readMs: number;
  readonly sessions?: SessionFinding;
}

/** In a mount's storage, by static role: the leaked read after which a response last rotated it. */
const rotations = collection<RoleRotation>('exposed-role/');

/** Undefined unless a response has rotated the role for this leak. */
export async function rotationFor({ mount, name, readMs, isCurrent }: LeakedRole): Promise<RoleRotation | undefined> {
  if (isCurrent) return undefined;
  const stored = await rotations.get(mount.context.view, name);
  return stored?.readMs === readMs ? stored : undefined;
}

/** See `RoleCredentials.servedPasswords`. */
export async function servedPasswordsOf(mount: LiveMount, role: string): Promise<ServedPasswords | undefined> {
  return roleCredentialsOf(mount)?.servedPasswords?.(mount.context.view, role);
}

/** Rotates a static role, so that none of the passwords that it has served so far is valid. */
async function replacePasswords({ mount, name }: LeakedRole, subrequest: Subrequest): Promise<void> {
  const target = { namespace: mount.entry.namespace, path: mount.prefix + rotatePathOf(name) };
  const digests = async (): Promise<readonly string[]> => (await servedPasswordsOf(mount, name))?.digests ?? [];
  const leaked = new Set(await digests());
  await subrequest(target, roleCredentialsOf(mount)?.servedPasswords ? { revoke_former: true } : {});
  const isLeaked = (digest: string): boolean => digest !== '' && leaked.has(digest);
  if ((await digests()).some(isLeaked)) throw badRequest('a password of the role is still valid after its rotation');
}

/**
 * Replaces the role's passwords, once for each leak, and terminates its sessions.
 *
 * @returns what is known of its sessions afterwards
 * @throws RequestError if a rotation fails, or a leaked password remains
 */
export async function rotateLeakedRole(
  role: LeakedRole,
  subrequest: Subrequest,
  openSessions: OpenSessions,
): Promise<SessionFinding> {
  const { mount, name, readMs } = role;
  const earlier = await rotationFor(role);
  if (earlier?.sessions && !earlier.sessions.remaining) return earlier.sessions;
  if (!earlier) await replacePasswords(role, subrequest);
  const sessions = await openSessions.terminate(mount, name);
  await mount.context.transact((view) => rotations.put(view, name, { readMs, sessions }));
  return sessions;
}
