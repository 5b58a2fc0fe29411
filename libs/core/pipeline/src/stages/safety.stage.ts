import { FEATURE_FORMATS } from '@coffer/core-records';
import { RequestError, ignoredProtectionError } from '@coffer/sdk';
import { preauthorize } from '../preauthorize.ts';
import type { UnsealedRun } from '../run.ts';
import type { StageContext } from '../stage.ts';
import { locateOnNewestState } from './data-format.stage.ts';

/**
 * Whether the request may be forwarded to a node that would ignore a protection. A performance secondary does not know
 * the primary's version.
 */
const needsSafetyCheck = ({ performance }: UnsealedRun, { node }: StageContext): boolean =>
  performance !== undefined ||
  (node.formats?.isUpgrading === true && !node.formats.isSupported(FEATURE_FORMATS.ignoredProtections));

/**
 * Rejects a request whose protections would be ignored, before it is forwarded to a node that may be older.
 *
 * @throws RequestError `bad-request`, or as for any write by an unauthorized token
 */
export async function requireSafeToForward(run: UnsealedRun, context: StageContext): Promise<void> {
  if (!needsSafetyCheck(run, context)) return;
  if (!run.request.ignored && Object.keys(run.request.data).length === 0) return;
  const { path, request, route } = run.path ? run : await locateOnNewestState(run, context);
  if (!path || !route) return;
  const error = ignoredProtectionError(path, route.captures, request, route.mount.entry.external !== undefined);
  if (!error) return;
  // The error would reveal the mount's type.
  if (!route.mount.partOfCore && !path.unauthenticated) {
    if (!request.token) throw new RequestError('permission-denied');
    await preauthorize(context.node, { ...request, token: request.token });
  }
  throw error;
}
