import { visibleLine } from '@coffer/kernel';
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

const localRepair = (isDamaged: boolean): string =>
  'No intact member is left. Before you stop a node, ' +
  (isDamaged ? 'rewrite or delete each damaged object, and ' : '') +
  'save a snapshot.\nThen stop it, run "coffer operator raft repair -local" with its -config, and start it.';

/** The node's error ends with advice that does not consider the other members. */
const GENERAL_ADVICE = /[:;] run "coffer operator raft repair" on the stopped node.*$/;

export const raftVerifyCommand: Command = {
  name: 'operator raft verify',
  synopsis: 'Verifies the stored data of all Raft members',
  usage: '[options]',
  help: 'Has each member check all of its files and records, and compares their digests. It names the damaged secrets and policies. The cluster keeps serving. The exit code is 0 only if every member is intact and all digests are equal.\n\n    $ vault operator raft verify',
  http: true,
  output: 'format',
  flags: [drTokenFlag],
  arguments: { min: 0, max: 0 },
  async run(context) {
    const { print } = context;
    const verification = await verifyCluster(context);
    const { status, servers, undecryptable_objects: undecryptable } = verification;
    if (!print.value(verification)) {
      const rows = servers.map((server) => [server.node_id, String(server.leader), server.status, server.digest]);
      const problems = servers.filter((server) => server.status !== 'intact').map(problemText);
      if (undecryptable) problems.push(listed('Records did not decrypt. Rewrite or delete them.', undecryptable));
      if (servers.every((server) => server.status === 'damaged'))
        problems.push(localRepair(servers.some((server) => server.damaged_records !== 0)));
      const summary = SUMMARIES[status] ?? 'The result is unknown: not all members could be checked.';
      print.line([titledTable(['Node', 'Leader', 'Status', 'Digest'], rows), ...problems, summary].join('\n\n'));
    }
    return status === 'verified' ? 0 : 2;
  },
};

const listed = (heading: string, names: readonly string[] = []): string =>
  [heading, ...names.map(visibleLine)].join('\n  ');

function problemText(server: Verification['servers'][number]): string {
  const { node_id, error, repairable, repair_risk, damaged_records: count, damaged_objects: names = [] } = server;
  const repair = repairable
    ? 'It is safe to repair it from the others: stop it, run "coffer operator raft repair" on it, and start it.'
    : `Do not empty this node's storage: ${repair_risk}.`;
  const partial = count === names.length ? '' : ' (of the first 100, those that your token may read are named)';
  const records = count === undefined ? [] : [listed(`Damaged records: ${String(count)}${partial}`, names)];
  const cause = error.replace(GENERAL_ADVICE, '') || 'its digest is not that of most members';
  return [`${node_id}: ${cause}`, ...records, repair].join('\n');
}
