import { askEngine } from '@coffer/core-engine-host';
import { RequestError } from '@coffer/sdk';
import type { ErrorCode } from '@coffer/sdk';
import type { Outcome } from '../outcome.ts';
import type { ServingRun } from '../run.ts';
import { serve } from './serve.stage.ts';

/** What counts as a failure of the name. */
const WRONG: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['invalid-credentials', 'refused-credentials']);

/**
 * Serves a login, in turn with others of the same name where its users are locked out.
 *
 * @throws RequestError as the handler and `Lockout.begin`
 */
export async function serveLogin(run: ServingRun): Promise<Outcome> {
  await begin(run);
  try {
    return await serve(run);
  } catch (error) {
    throw await refusalOf(run, error);
  } finally {
    run.loginAttempt?.givenUp();
  }
}

async function begin(run: ServingRun): Promise<void> {
  const { route, fields, request, services } = run;
  const { mount, relativePath } = route;
  const alias = await askEngine(mount, () =>
    mount.type.loginAlias?.(mount.engine, fields, relativePath, mount.context.view),
  );
  if (alias === undefined) return;
  const attempt = await services.lockout.begin(mount.entry, alias, request);
  if (attempt) run.loginAttempt = attempt;
}

/** Counts a failure. Of a name that is locked by now wrong credentials are answered as right ones are. */
async function refusalOf({ loginAttempt }: ServingRun, error: unknown): Promise<unknown> {
  const isWrong = error instanceof RequestError && WRONG.has(error.code);
  const isLocked = isWrong && (await loginAttempt?.failed());
  return isLocked ? new RequestError('permission-denied') : error;
}
