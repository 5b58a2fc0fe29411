import { defineCorePath } from '@coffer/core-define-part';
import { encodeJson, keyPages } from '@coffer/core-records';
import { operationTokenField } from '@coffer/core-system';
import { assert } from '@coffer/kernel';
import { LOST_WRITES_KEY, enabledSite } from '@coffer/replication';
import type { Site, SiteRecord } from '@coffer/replication';
import {
  REPORT_PREFIX,
  assess,
  dismissalKey,
  isHandled,
  objectShape,
  readReport,
  reportResponse,
} from '@coffer/rollback';
import type { Assessment, Report, StoredObject } from '@coffer/rollback';
import { RequestError, field, returns } from '@coffer/sdk';
import type { PathDeclaration, Response, ResponseOf } from '@coffer/sdk';
import type { NodeReplication } from './node-replication.ts';
import { operate, supported } from './operation-path.ts';
import { hasDiverged } from './site-report.ts';

const OPS_PER_BATCH = 256;

/** The report of one failback must not pass for that of a later disaster. */
function* whyOutdated(replication: NodeReplication, { certificate }: Report): Generator<string> {
  const site = enabledSite(replication.records);
  if (!site || (certificate !== undefined && certificate !== site.identity.certificate))
    yield 'this cluster has left its replication set or was linked again since: what it lost then is not listed';
  if (!site) return;
  if (hasDiverged(replication, site) || site.resync !== undefined || site.conflicts?.length)
    yield 'this cluster has diverged again: its newest writes are reported once it follows the primary';
  else if (isDisconnected(replication, site))
    yield 'this cluster is disconnected from the other sites, so a later failover would not show';
}

/** Only a site that has accepted writes can have lost more of them. */
function isDisconnected({ leader }: NodeReplication, site: SiteRecord): boolean {
  const { mode, formerPrimary, followers, pausedUntilMs } = site;
  if (mode === 'secondary') return formerPrimary !== undefined;
  return pausedUntilMs !== undefined || (followers.length > 0 && !leader?.shipper.acknowledgements.mayCome);
}

async function reportOf({ records, deps }: NodeReplication): Promise<Report> {
  const report = records.site && (await readReport(deps.barrier));
  if (!report) throw new RequestError('not-found');
  return report;
}

async function objectOf(replication: NodeReplication, id: string): Promise<StoredObject> {
  const object = (await reportOf(replication)).objects.find((each) => each.id === id);
  if (!object) throw new RequestError('not-found', 'id: the report has no such object');
  return object;
}

function primaryNowMs({ records, leader, deps }: NodeReplication): number | undefined {
  if (enabledSite(records)?.mode !== 'secondary') return deps.clock.nowMs();
  const skewMs = leader?.replica?.minSkewMs;
  return skewMs === undefined ? undefined : Math.floor(deps.clock.nowMs() + skewMs);
}

async function storeProgress(replication: NodeReplication, progress: Assessment['progress']): Promise<void> {
  const { barrier } = replication.deps;
  for (let at = 0; at < progress.length; at += OPS_PER_BATCH) {
    const ops = progress
      .slice(at, at + OPS_PER_BATCH)
      .map(([key, value]) => (value ? barrier.ownOp(key, encodeJson(value)) : { kind: 'delete' as const, key }));
    await replication.operate((site) => site.context.update(() => ({ ops })));
  }
}

async function showReport(replication: NodeReplication): Promise<ResponseOf<typeof reportResponse>> {
  const report = await reportOf(replication);
  const { objects, progress } = await assess(replication.deps, report.objects, () => primaryNowMs(replication));
  await storeProgress(replication, progress);
  const unhandled = objects.filter(({ status }) => !isHandled(status));
  const reasons = [...whyOutdated(replication, report), ...report.incompleteReasons, ...(report.earlierReasons ?? [])];
  const incomplete =
    'this report is incomplete: secrets, keys, leases and revocations may have been lost that it does not list. ' +
    `The former state is in the snapshot at snapshot_path, on the node "${report.nodeId}"`;
  return {
    ...(reasons.length > 0 && { warnings: [incomplete] }),
    data: {
      complete: reasons.length === 0,
      incomplete_reasons: reasons,
      remaining: unhandled.filter(({ impact }) => impact !== 'data').length,
      objects: [...unhandled, ...objects.filter(({ status }) => isHandled(status))],
      time: new Date(report.timeMs).toISOString(),
      snapshot_path: report.snapshotPath,
      node_id: report.nodeId,
      fork_wal: report.forkWal,
      mounts: report.mounts,
      leases_to_revoke: report.leasesToRevoke,
      revocations_to_repeat: report.revocationsToRepeat,
    },
  };
}

async function discard(site: Site, { deps }: NodeReplication): Promise<void> {
  const remove = (keys: readonly string[]): Promise<void> =>
    site.context.update(() => ({ ops: keys.map((key) => ({ kind: 'delete' as const, key })) }));
  await remove([LOST_WRITES_KEY]);
  for await (const keys of keyPages(deps.raft, REPORT_PREFIX, OPS_PER_BATCH)) await remove(keys);
}

/** `sys/replication/dr/secondary/lost-writes`, and its objects. */
export function lostWritesPaths(available: NodeReplication | undefined): readonly PathDeclaration<unknown>[] {
  // Only the leader knows whether the site has diverged again.
  const read = {
    summary: 'Read the lost writes',
    runs: 'active',
    response: reportResponse,
    handler: () => showReport(supported(available)),
  } as const;
  return [
    defineCorePath('replication/dr/secondary/lost-writes', {
      fields: operationTokenField,
      help: { synopsis: 'Reports what this cluster had written that the primary which replaced it never got.' },
      onSecondary: 'serve',
      read,
      update: read,
    }),
    defineCorePath('replication/dr/secondary/lost-writes/:id', {
      fields: {
        ...operationTokenField,
        id: field.string('The ID of an object in the report. Deleting "all" discards the report.'),
      },
      help: { synopsis: 'One object of the report of lost writes.' },
      sudo: ['delete'],
      onSecondary: 'serve',
      read: {
        summary: 'Read a lost object',
        // Only the leader knows the primary's clock.
        runs: 'active',
        response: returns.data(objectShape),
        handler: async (_: unknown, { id = '' }) => {
          const replication = supported(available);
          const object = await objectOf(replication, id);
          const [data] = (await assess(replication.deps, [object], () => primaryNowMs(replication))).objects;
          assert(data !== undefined, 'each object is assessed');
          return { data };
        },
      },
      delete: {
        summary: 'Dismiss a lost object',
        handler: (_: unknown, { id = '' }): Response =>
          operate(available, async (site, replication) => {
            if (id === 'all') return discard(site, replication);
            const key = dismissalKey((await objectOf(replication, id)).id);
            await site.context.update(() => ({ ops: [replication.deps.barrier.ownOp(key, Uint8Array.of(1))] }));
          }),
      },
    }),
  ];
}
