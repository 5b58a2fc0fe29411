import { RequestError } from '@coffer/sdk';
import { newestFeatureOf } from '../format-features.ts';
import type { UsedFeature } from '../format-features.ts';
import type { UnsealedRun } from '../run.ts';
import type { StageContext } from '../stage.ts';
import { preauthorize } from '../preauthorize.ts';

const WRITES: ReadonlySet<string> = new Set(['create', 'update', 'patch']);

/**
 * For an authorized request: rejects a write that an older member would drop or misread.
 *
 * @throws RequestError `bad-request`
 */
export async function requireDataFormat(run: UnsealedRun, context: StageContext): Promise<void> {
  const feature = run.path && featureOf(run, context);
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
  const feature = featureOf(run, context);
  if (!feature || node.formats?.isSupported(feature.format)) return;
  const { token } = run.request;
  if (!token) throw new RequestError('permission-denied');
  await preauthorize(node, { ...run.request, token });
  await node.formats?.require(feature.name, feature.format);
}

function featureOf(
  { request, route, services }: UnsealedRun,
  { node, features = [] }: StageContext,
): UsedFeature | undefined {
  return node.formats?.isUpgrading && WRITES.has(request.operation)
    ? newestFeatureOf(features, request, route, services.isLegacy)
    : undefined;
}
