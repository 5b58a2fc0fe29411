/* `rotate-role`. A second rotation of alternating users ends the former credential, so a retry must not cause one. */
import { badRequest, claimRotation } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import { servesSame } from './static-password.ts';
import type { MountedEngine, StaticPassword } from './static-password.ts';
import type { RoleUser, StaticUser } from './static-user.ts';

/** For how long after a rotation has ended a request counts as the retry of the one that began it. */
const RETRY_WINDOW_MS = 60_000;

/** Whether the rotation of a request that failed has just been finished in the background. */
function isRetry({ username, alternation, changedMs = -Infinity }: StaticUser, nowMs: number): boolean {
  const requestedFrom = alternation?.requestedFrom;
  const isFinished = requestedFrom !== undefined && requestedFrom !== username;
  return isFinished && Math.abs(nowMs - changedMs) < RETRY_WINDOW_MS;
}

/**
 * Rotates a static role once, however often the handler runs. Overlapping requests for alternating users share one
 * rotation.
 *
 * @throws RequestError if the rotation has failed; the served credential is then unchanged
 */
export async function rotateInRequest<E extends MountedEngine, R extends StaticUser<U> & U, U extends RoleUser>(
  { spec: { records }, password }: StaticPassword<E, R, U>,
  engine: E,
  name: string,
  context: Pick<RequestContext, 'outside' | 'claim' | 'warn'>,
): Promise<void> {
  const { mount } = engine;
  const noteRequest = (requestedFrom: string | undefined): Promise<R | undefined> =>
    mount.transact(async (view) => {
      const role = await records.get(view, name);
      if (role?.alternation) records.put(view, name, { ...role, alternation: { ...role.alternation, requestedFrom } });
      return role;
    });

  await claimRotation(context, records.key(name));
  const warning = await context.outside(password, async (begin, signal): Promise<string | undefined> => {
    const before = await records.get(mount.view, name);
    await begin({ name });
    if (!before?.alternation) {
      await password.inTask(engine, name, signal);
      return undefined;
    }
    if (isRetry(before, mount.clock.nowMs())) {
      await noteRequest(undefined);
      return 'the rotation of an earlier request has just been finished, so no other was begun. Repeat it for another';
    }
    await noteRequest(before.username);
    await password.inTask(engine, name, signal, (current) => servesSame(current, before));
    const after = await noteRequest(undefined);
    if (!after || servesSame(after, before)) throw badRequest('the role has changed during the rotation: rotate again');
    return `the password of "${before.username}" stays valid until the next rotation. After a leak, replace both`;
  });
  if (warning !== undefined) context.warn(warning);
}
