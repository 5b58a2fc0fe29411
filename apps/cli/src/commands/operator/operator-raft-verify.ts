import type { Command, CommandContext } from '../../command.ts';
import { withErrorPrefix } from '../../command-error.ts';
import { titledTable } from '../../output/table.ts';
import type { Data } from '@coffer/api-types';
import { drTokenFlag, drTokenHeader } from './dr-token.ts';

const PATH = 'sys/storage/raft/verify';

export type Verification = Data<'POST sys/storage/raft/verify'>;

/** Has all members verify themselves, however long that takes. @throws CommandError */
export function verifyCluster({ client, flags }: Pick<CommandContext, 'client' | 'flags'>): Promise<Verification> {
  const send = async (method: 'PUT' | 'GET'): Promise<Verification> =>
    (await client.send({ method, path: PATH, ...drTokenHeader(flags) }))?.data as Verification;
  const verify = async (): Promise<Verification> => {
    const started = await send('PUT');
    let latest = started;
    // The server holds each read for a while.
    while (latest.status === 'running') latest = await send('GET');
    // Another leader knows only of an earlier verification.
    return latest.start_time === started.start_time ? latest : verify();
  };
  return withErrorPrefix('Error verifying the Raft storage', verify());
}

const SUMMARIES: Readonly<Record<string, string>> = {
  verified: 'Success! All members are intact, and have the same digest.',
  failed: 'Verification failed. See docs/operations/runbooks.md, "The data on disk is corrupt".',
};

export const raftVerifyCommand: Command = {
  name: 'operator raft verify',
  synopsis: 'Verifies the stored data of all Raft members',
  usage: '[options]',
  help: 'Has each member check all of its files and records, and compares their digests. The cluster keeps serving. The exit code is 0 only if every member is intact and all digests are equal.\n\n    $ vault operator raft verify',
  http: true,
  output: 'format',
  flags: [drTokenFlag],
  arguments: { min: 0, max: 0 },
  async run(context) {
    const { print } = context;
    const verification = await verifyCluster(context);
    const { status, servers } = verification;
    if (!print.value(verification)) {
      const rows = servers.map((server) => [server.node_id, String(server.leader), server.status, server.digest]);
      const problems = servers.filter((server) => server.status !== 'intact').map(problemText);
      const summary = SUMMARIES[status] ?? 'The result is unknown: not all members could be checked.';
      print.line([titledTable(['Node', 'Leader', 'Status', 'Digest'], rows), ...problems, summary].join('\n\n'));
    }
    return status === 'verified' ? 0 : 2;
  },
};

function problemText({ node_id, error, repairable, repair_risk }: Verification['servers'][number]): string {
  const repair = repairable ? 'It is safe to repair it from the others.' : `Do not empty it: ${repair_risk}.`;
  return `${node_id}: ${error || 'its digest is not that of most members'}\n${repair}`;
}
