/* What a restore keeps of a static role: the passwords that its users have now, under the snapshot's settings. */
import { putMerged } from '@coffer/sdk';
import type { RecordKeeper } from '@coffer/sdk';
import { nextChangeOf } from './static-password.ts';
import type { StaticPassword } from './static-password.ts';
import { configuredUsers, usersOf } from './static-user.ts';
import type { RoleUser, StaticUser } from './static-user.ts';

export interface KeptPasswordSpec<R> {
  /** Whether equal user names mean the same accounts in both roles. */
  readonly hasSameServer?: (present: R, saved: R) => boolean;
  /** The engine's own members that a rotation writes. */
  readonly rotatedMembers: (role: R) => Partial<R>;
}

function hasSameUsers(present: StaticUser, saved: StaticUser): boolean {
  const one = configuredUsers(present);
  const other = configuredUsers(saved);
  return one.primary.username === other.primary.username && one.alternate?.username === other.alternate?.username;
}

/** Returns the keeper of an engine's static roles. A user that the snapshot's role lacks is listed as a leftover. */
export function keepStaticPassword<E, R extends StaticUser<U> & U, U extends RoleUser>(
  { spec: { records, userOf }, rotation }: StaticPassword<E, R, U>,
  { hasSameServer = () => true, rotatedMembers }: KeptPasswordSpec<R>,
): RecordKeeper {
  function withRotationOf(saved: R, present: R, nowMs: number): R {
    const { nextPassword, changedMs } = present;
    const { skipsLoginCheck } = saved.alternation ?? {};
    const alternation = present.alternation && { ...present.alternation, skipsLoginCheck };
    const times = { changedMs, nextChangeMs: nextChangeOf(present, nowMs, saved.rotation) };
    return { ...saved, ...userOf(present), ...rotatedMembers(present), alternation, nextPassword, ...times };
  }

  /** A second user was added, removed or replaced since the snapshot. */
  function withPasswordsOf(saved: R, present: R): R {
    const latest = (user: U): U =>
      userOf(usersOf<U>(present).find(({ username, password }) => username === user.username && password) ?? user);
    const alternation = saved.alternation && { ...saved.alternation, idle: latest(saved.alternation.idle) };
    return { ...saved, ...latest(saved), alternation };
  }

  return async (record) => {
    const { name, replaced, surviving, nowMs } = record;
    const present = await records.get(replaced, name);
    const saved = await records.get(surviving, name);
    if (!present || !saved || !hasSameServer(present, saved)) return undefined;
    const kept = hasSameUsers(present, saved) ? withRotationOf(saved, present, nowMs) : withPasswordsOf(saved, present);
    if (!(await putMerged(record, kept))) return undefined;
    if (kept.nextChangeMs !== saved.nextChangeMs) await rotation.at(record, surviving, name, kept.nextChangeMs);
    return { type: 'static-role', name };
  };
}
