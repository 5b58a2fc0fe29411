/* Ends the passwords that a static role has served, as an ordinary rotation does not. */
import { RequestError, badRequest } from '@coffer/sdk';
import { withIdleUser } from './static-password.ts';
import type { MountedEngine, StaticPassword } from './static-password.ts';
import { rotatesServedUser } from './static-user.ts';
import type { RoleUser, StaticUser } from './static-user.ts';

/** A static role that nothing else rotates: it is new, or its caller holds the lock of `password.exclusively`. */
export interface LockedRole<E, R extends StaticUser<U> & U, U extends RoleUser> {
  readonly users: StaticPassword<E, R, U>;
  readonly engine: E;
  readonly name: string;
  readonly signal: AbortSignal;
}

/**
 * Ends what the server still accepts beside a password that was just set.
 *
 * @param before the role with that user, and its former password
 * @returns why a former password may still be valid; undefined if none is
 */
export async function revocationFailure<E, R extends StaticUser<U> & U, U extends RoleUser>(
  { users, engine, name, signal }: LockedRole<E, R, U>,
  before: R,
  password: string,
): Promise<string | undefined> {
  try {
    await users.spec.revokeFormer(engine, before, { name, password, signal });
    return undefined;
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    return `a former password of "${before.username}" may still be valid: ${error.message}`;
  }
}

/**
 * Fails a write that has set a password.
 *
 * @param failure as `revocationFailure` returns it
 * @param state what has become of the user's password
 * @throws RequestError `bad-request` unless `failure` is undefined
 */
export function rejectValidFormer(failure: string | undefined, state = 'Its password is already replaced'): void {
  if (failure !== undefined) throw badRequest(`${failure}. ${state}. Fix that, and repeat this write`);
}

/**
 * Gives the idle user a password that nobody gets.
 *
 * @returns as `revocationFailure`
 * @throws RequestError if the password was not replaced
 */
export async function replaceIdlePassword<E, R extends StaticUser<U> & U, U extends RoleUser>(
  locked: LockedRole<E, R, U>,
  role: R,
): Promise<string | undefined> {
  const { users, engine, name, signal } = locked;
  const { make, change, userOf } = users.spec;
  const idle = withIdleUser(role, userOf);
  const password = await make(engine, idle);
  try {
    await change(engine, idle, { name, password, signal });
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    const message = `the password of "${idle.username}" could not be replaced (${error.message})`;
    throw new RequestError(error.code, message, { cause: error });
  }
  return revocationFailure(locked, idle, password);
}

/** Stores that the idle user has no password which was served, or which an unfinished rotation is to serve. */
export function forgetIdlePassword<E extends MountedEngine, R extends StaticUser<U> & U, U extends RoleUser>(
  { users, engine, name }: LockedRole<E, R, U>,
  username: string,
): Promise<void> {
  const { records } = users.spec;
  return engine.mount.transact(async (view) => {
    const stored = await records.get(view, name);
    if (stored?.alternation?.idle.username !== username) return;
    const alternation = { ...stored.alternation, idle: { ...stored.alternation.idle, password: '' } };
    const nextPassword = rotatesServedUser(stored) ? stored.nextPassword : undefined;
    records.put(view, name, { ...stored, alternation, nextPassword });
  });
}

/** Runs a rotation for the served user, also if the role has an idle one. @throws RequestError */
async function rotateServedUser<E extends MountedEngine, R extends StaticUser<U> & U, U extends RoleUser>({
  users,
  engine,
  name,
  signal,
}: LockedRole<E, R, U>): Promise<void> {
  const { records } = users.spec;
  const setKeepsServedUser = (keepsServedUser: boolean): Promise<void> =>
    engine.mount.transact(async (view) => {
      const role = await records.get(view, name);
      // An unfinished change of the served password must be resumed for that user.
      if (!role?.alternation || (rotatesServedUser(role) && role.nextPassword !== undefined)) return;
      // An unfinished switch is dropped, since the idle user may be unable to complete it.
      const alternation = { ...role.alternation, keepsServedUser };
      records.put(view, name, { ...role, alternation, nextPassword: undefined });
    });

  await setKeepsServedUser(true);
  try {
    await users.password.withLockHeld(engine, name, signal);
  } catch (error) {
    await setKeepsServedUser(false);
    throw error;
  }
}

/**
 * Replaces the password of each of a role's users, so that none from before is valid. The served user stays: the idle
 * one may be locked, even by whoever has its password, and that must not keep a leaked password alive.
 *
 * @throws RequestError if a former password may still be valid
 */
export function revokeFormerPasswords<E extends MountedEngine, R extends StaticUser<U> & U, U extends RoleUser>(
  users: StaticPassword<E, R, U>,
  engine: E,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  const locked = { users, engine, name, signal };
  const read = async (): Promise<R> => {
    const role = await users.spec.records.get(engine.mount.view, name);
    if (!role) throw new RequestError('bad-request', 'the role was deleted, and its passwords may still be valid');
    return role;
  };

  return users.password.exclusively(engine, name, async () => {
    const stored = await read();
    // The password of an unfinished rotation may be the valid one, and may have leaked too.
    if (stored.nextPassword !== undefined && rotatesServedUser(stored))
      await users.password.withLockHeld(engine, name, signal);
    const before = await read();
    await rotateServedUser(locked);
    const after = await read();
    const servedFailure = await revocationFailure(locked, before, after.password);
    const idleFailure = after.alternation && (await replaceIdlePassword(locked, after));
    const failure = servedFailure ?? idleFailure;
    if (failure !== undefined) throw new RequestError('bad-request', failure);
    if (after.alternation) await forgetIdlePassword(locked, after.alternation.idle.username);
  });
}
