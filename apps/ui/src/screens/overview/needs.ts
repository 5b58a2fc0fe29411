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
      text: 'does not serve. It is down, sealed or far behind.',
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
            subject: 'No snapshots',
            text: 'are taken by themselves. Without one a lost cluster is lost for ever.',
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
      text: 'were made. Without them nobody gets in again once the logins fail.',
      command: 'coffer operator rotate-keys -init -verify -target=recovery',
    },
  ];
}

const HIDDEN = 'This node answers. Your policies do not let you see the others.';

/** The answer to "is it well?". */
export function verdictOf(
  raft: RaftState | null,
  needs: readonly Need[],
  storage = 'raft',
): { readonly title: string; readonly evidence: string } {
  const title = `Serving. ${needs.length === 0 ? 'Nothing needs you.' : `${words(needs.length)} ${needs.length === 1 ? 'thing needs' : 'things need'} you.`}`;
  if (!raft) return { title, evidence: storage === 'raft' ? HIDDEN : `This node answers. Its data is in ${storage}.` };
  const servers = Object.values(raft.servers);
  const well = servers.filter(({ healthy }) => healthy).length;
  const together =
    servers.length === 1
      ? 'There is one node'
      : well === servers.length
        ? `All ${words(servers.length).toLowerCase()} nodes agree`
        : `${String(well)} of ${String(servers.length)} nodes agree`;
  const spare =
    raft.failure_tolerance === 0
      ? 'If one more fails, nobody is served'
      : `${words(raft.failure_tolerance)} may fail without anyone noticing`;
  return { title, evidence: `${together}. ${spare}.` };
}

const words = (number: number): string =>
  ['No', 'One', 'Two', 'Three', 'Four', 'Five', 'Six', 'Seven'][number] ?? String(number);
