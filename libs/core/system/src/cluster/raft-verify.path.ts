import { defineCorePath } from '@coffer/core-define-part';
import { returns, schema, type DataOf, type PathDeclaration, type RequestContext } from '@coffer/sdk';
import type { ClusterVerification } from '@coffer/storage';
import { operationTokenField } from './operation-token-field.ts';
import type { DecryptionCheckStatus } from './raft-status.path.ts';

/** A verification that this node began. */
export interface VerificationRun {
  readonly startedAtMs: number;
  /** Undefined while it runs. */
  readonly result: ClusterVerification | undefined;
}

export interface RaftVerifyOperations {
  readonly verifications: {
    /** Begins one unless one is running, and waits a while for its result. */
    start(): Promise<VerificationRun>;
    /** The latest one, likewise; undefined if there was none. */
    latest(): Promise<VerificationRun | undefined>;
  };
}

const UNDECRYPTABLE =
  'some records did not decrypt in the last check: see docs/operations/backups.md, "Records that do not decrypt" ' +
  '(condition: records-undecryptable)';

const NAMED = 'Up to 100, and only those that the caller may read.';

const response = returns.data({
  status: schema.string('`verified`, `failed`, `unknown`, or `running`: then read this path until it has ended.'),
  start_time: schema.string('When the verification started (RFC 3339).'),
  cluster_id: schema.string('ID of the Raft cluster.').optional(),
  index: schema.int('The Raft index of the digests.').optional(),
  undecryptable_objects: schema.strings(`What did not decrypt in the last check. ${NAMED}`).optional(),
  servers: schema.array('The members.', {
    node_id: schema.string('ID of the node.'),
    leader: schema.bool('Whether it is the leader.'),
    status: schema.string('`intact`, `damaged`, `differs`, `undecided` or `unknown`.'),
    digest: schema.string('Number and checksum of the records that it has applied.'),
    error: schema.string('What is damaged, or why that is unknown.'),
    damaged_records: schema.int('The number of its damaged records, if it is damaged and could tell.').optional(),
    damaged_objects: schema.strings(`What those records hold. ${NAMED}`).optional(),
    repairable: schema.bool("Whether it is safe to replace its data with the leader's now."),
    repair_risk: schema.string('Why that is not safe.'),
  }),
});

type Data = DataOf<typeof response>;

/** `sys/storage/raft/verify`. */
export function raftVerifyPaths(
  { verifications }: RaftVerifyOperations,
  decryptionCheck: () => DecryptionCheckStatus | undefined,
  nameRecords: (keys: readonly string[], context: RequestContext) => Promise<string[]>,
): readonly PathDeclaration<unknown>[] {
  const respond = async (
    run: VerificationRun,
    context: RequestContext,
  ): Promise<{ data: Data; warnings?: string[] }> => {
    const data = await runData(run, (keys) => nameRecords(keys, context));
    const { status, keys = [] } = decryptionCheck() ?? {};
    if (!run.result || status !== 'failed') return { data };
    // Members that inherited the same damage agree with each other.
    const objects = await nameRecords(keys, context);
    return { data: { ...data, status, undecryptable_objects: objects }, warnings: [UNDECRYPTABLE] };
  };
  return [
    defineCorePath('storage/raft/verify', {
      fields: operationTokenField,
      help: { synopsis: 'Scrubs the storage of all Raft members, and compares their digests.' },
      onSecondary: 'serve',
      sudo: true,
      read: {
        summary: 'Read the latest verification',
        runs: 'active',
        response,
        handler: async (_: unknown, _fields, context) => {
          const run = await verifications.latest();
          return run && respond(run, context);
        },
      },
      update: {
        summary: 'Verify all members',
        response,
        handler: async (_: unknown, _fields, context) => respond(await verifications.start(), context),
      },
    }),
  ];
}

async function runData(
  { startedAtMs, result }: VerificationRun,
  name: (keys: readonly string[]) => Promise<string[]>,
): Promise<Data> {
  const servers = (result?.servers ?? []).map(
    async ({ nodeId, isLeader, status, digest, error, damaged, repairRisk }) => ({
      node_id: nodeId,
      leader: isLeader,
      status,
      digest,
      error,
      ...(damaged && { damaged_records: damaged.count, damaged_objects: await name(damaged.keys) }),
      repairable: repairRisk === '',
      repair_risk: repairRisk,
    }),
  );
  return {
    status: result?.status ?? 'running',
    start_time: new Date(startedAtMs).toISOString(),
    ...(result && { cluster_id: result.clusterId, index: result.index }),
    servers: await Promise.all(servers),
  };
}
