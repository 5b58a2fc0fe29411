import { FEATURE_FORMATS } from '@coffer/core-records';
import { RequestError } from '@coffer/sdk';
import { safetyError } from '../input/safety-options.ts';
import { preauthorize } from '../preauthorize.ts';
import type { UnsealedRun } from '../run.ts';
import type { StageContext } from '../stage.ts';
import { locateOnNewestState } from './data-format.stage.ts';

/** Whether a write may be forwarded to such a member. A performance secondary does not know the primary's version. */
const needsSafetyCheck = ({ request, performance }: UnsealedRun, { node }: StageContext): boolean =>
  (request.operation === 'update' || request.operation === 'delete') &&
  (performance !== undefined ||
    (node.formats?.isUpgrading === true && !node.formats.isSupported(FEATURE_FORMATS.safetyOptions)));

/**
 * Checks the safety options of a request before it is forwarded.
 *
 * @throws RequestError `bad-request`, or as for any write by an unauthorized token
 */
export async function requireSafeToForward(run: UnsealedRun, context: StageContext): Promise<void> {
  if (!needsSafetyCheck(run, context)) return;
  if (!run.request.ignored && Object.keys(run.request.data).length === 0) return;
  const { path, request, route } = run.path ? run : await locateOnNewestState(run, context);
  const error = path && safetyError(path, request);
  if (!error) return;
  // The error would reveal the mount's type.
  if (!route?.mount.partOfCore) {
    if (!request.token) throw new RequestError('permission-denied');
    await preauthorize(context.node, { ...request, token: request.token });
  }
  throw error;
}
