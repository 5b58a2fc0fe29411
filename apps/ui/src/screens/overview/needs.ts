import type { RaftState, SealStatus } from '../../session/cluster.ts';
import type { SnapshotStatus } from '../../snapshots/schedules.ts';
import { count } from '../../words/time.ts';

/** Something that a person has to do. */
export interface Need {
  readonly subject: string;
  readonly text: string;
  /** What to type for it. */
  readonly command?: string;
}

/** What a look at the cluster finds. Null: the session may not see it. */
export function needsOf(
  raft: RaftState | null,
  snapshots: readonly Pick<SnapshotStatus, 'name' | 'consecutive_errors'>[] | null,
): readonly Need[] {
  const servers = Object.values(raft?.servers ?? {});
  const away = servers
    .filter(({ healthy }) => !healthy)
    .map(({ name }) => ({
      subject: name,
      text: 'is unhealthy: it is down, sealed or far behind the leader.',
      command: 'coffer operator raft autopilot state',
    }));
  const failed = (snapshots ?? [])
    .filter(({ consecutive_errors: errors }) => errors > 0)
    .map(({ name, consecutive_errors: errors }) => ({
      subject: `Snapshots ${name}`,
      text: `failed ${count(errors, 'time')} in a row.`,
      command: `coffer read sys/storage/raft/snapshot-auto/status/${name}`,
    }));
  const none =
    snapshots?.length === 0
      ? [
          {
            subject: 'No automatic snapshots',
            text: 'are configured. Without a snapshot, a lost cluster cannot be recovered.',
            command:
              'coffer write sys/storage/raft/snapshot-auto/config/daily interval=24h retain=7 storage_type=local path_prefix=/var/backups/coffer',
          },
        ]
      : [];
  return [...away, ...failed, ...none];
}

/** A cluster that initialised itself has given nobody a share. */
export function needsOfSeal(seal: Pick<SealStatus, 'recovery_seal' | 'n'> | undefined): readonly Need[] {
  if (!seal?.recovery_seal || seal.n > 0) return [];
  return [
    {
      subject: 'No recovery keys',
      text: 'exist. Without them you cannot generate a root token if all logins fail.',
      command: 'coffer operator rotate-keys -init -verify -target=recovery',
    },
  ];
}

const HIDDEN = 'This node is responding. Your policies do not allow viewing the other nodes.';

/** The answer to "is it well?". */
export function verdictOf(
  raft: RaftState | null,
  needs: readonly Need[],
  storage = 'raft',
): { readonly title: string; readonly evidence: string } {
  const title = `Serving. ${needs.length === 0 ? 'Nothing needs attention.' : `${words(needs.length)} ${needs.length === 1 ? 'issue needs' : 'issues need'} attention.`}`;
  if (!raft)
    return {
      title,
      evidence: storage === 'raft' ? HIDDEN : `This node is responding. Its storage backend is ${storage}.`,
    };
  const servers = Object.values(raft.servers);
  const well = servers.filter(({ healthy }) => healthy).length;
  const together =
    servers.length === 1
      ? 'The cluster has one node'
      : well === servers.length
        ? `All ${words(servers.length).toLowerCase()} nodes are healthy`
        : `${String(well)} of ${String(servers.length)} nodes are healthy`;
  const spare =
    raft.failure_tolerance === 0
      ? 'It cannot tolerate a node failure'
      : `${words(raft.failure_tolerance)} can fail without losing quorum`;
  return { title, evidence: `${together}. ${spare}.` };
}

const words = (number: number): string =>
  ['No', 'One', 'Two', 'Three', 'Four', 'Five', 'Six', 'Seven'][number] ?? String(number);
