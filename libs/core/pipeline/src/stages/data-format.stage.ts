import { RequestError, badRequest } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import { requiredFormat } from '../required-format.ts';
import type { RequiredFormat } from '../required-format.ts';
import { isUnsealed, newRun } from '../run.ts';
import type { UnsealedRun } from '../run.ts';
import type { StageContext } from '../stage.ts';
import { preauthorize } from '../preauthorize.ts';
import { locate } from './locate.stage.ts';

const WRITES: ReadonlySet<string> = new Set(['create', 'update', 'patch', 'delete']);
const RESTORE_PATH = /^sys\/storage\/raft\/snapshot(?:-force)?\/?$/;
const OLDER_RESTORE =
  'nothing was restored, because the active node may run the previous release, which would lose rotated credentials ' +
  'and newer keys. Make an upgraded node active ("coffer operator step-down"), or use -repeat-revocations=false';

/**
 * For an authorized request: rejects a write that an older member would drop or misread.
 *
 * @throws RequestError `bad-request`
 */
export async function requireDataFormat(run: UnsealedRun, context: StageContext): Promise<void> {
  const feature = needsFormatCheck(run, context) && featureOf(run, context);
  if (feature) await context.node.formats?.require(feature.name, feature.format);
}

/**
 * The same before a standby forwards a request, since the leader may be the older member. The error reveals the mount's
 * type and the members' names, so only a token that may write to the path gets it.
 *
 * @throws RequestError `bad-request`, or as for any write by an unauthorized token
 */
export async function requireDataFormatToForward(run: UnsealedRun, context: StageContext): Promise<void> {
  const { node } = context;
  if (!needsFormatCheck(run, context)) return;
  // Only new routes restrict a delete, and an older leader rejects those itself.
  if (run.request.operation === 'delete') return;
  if (isKeepingRestore(run.request) && (await node.formats?.mayLeaderBeOlder())) {
    await requireAuthorized(run, context);
    throw badRequest(OLDER_RESTORE);
  }
  const feature = featureOf(run.path ? run : await locateOnNewestState(run, context), context);
  if (!feature || node.formats?.isSupported(feature.format)) return;
  await requireAuthorized(run, context);
  await node.formats?.require(feature.name, feature.format);
}

/** Whether a write restores a snapshot, and is not the exact rollback. */
const isKeepingRestore = ({ path, data }: Request): boolean =>
  RESTORE_PATH.test(path) && data.repeat_revocations !== 'false';

async function requireAuthorized({ request }: UnsealedRun, { node }: StageContext): Promise<void> {
  const { token } = request;
  if (!token) throw new RequestError('permission-denied');
  await preauthorize(node, { ...request, token });
}

/** Whether it is a write while some member has an older data format. */
const needsFormatCheck = ({ request }: UnsealedRun, { node }: StageContext): boolean =>
  node.formats?.isUpgrading === true && WRITES.has(request.operation);

function featureOf({ path, request, isSubrequest }: UnsealedRun, { node }: StageContext): RequiredFormat | undefined {
  // No other member gets a subrequest, so none can ignore a field of it that stores nothing.
  const isSupported = (format: number): boolean => isSubrequest === true || node.formats?.isSupported(format) === true;
  return path && requiredFormat(path, request, isSupported);
}

/** A standby may not have loaded a mount that the leader has just created. @throws RequestError `unavailable` */
async function locateOnNewestState(
  { request, nowMs, services }: UnsealedRun,
  context: StageContext,
): Promise<UnsealedRun> {
  await services.barrier.readBarrier(request.signal);
  await services.mounts.reloaded();
  const run = await locate(newRun(request, nowMs), context);
  const mayBeMissing = services.mounts.isReloading || run.route?.mount.unavailable !== undefined;
  if (isUnsealed(run) && (run.path || !mayBeMissing)) return run;
  throw new RequestError('unavailable', 'this node is loading its mounts; try again', { retryAfterSeconds: 1 });
}
