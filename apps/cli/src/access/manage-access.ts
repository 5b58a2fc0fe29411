import { visibleLine } from '@coffer/kernel';
import { ProjectError, describeAccess, endAccess, listAccess, read, readProject } from '@coffer/projects';
import type { SendRequest, TemporaryAccess } from '@coffer/projects';
import type { CommandContext } from '../command.ts';
import { titledTable } from '../output/table.ts';
import { withProjects } from '../project/project-requests.ts';

export const accessJson = (access: TemporaryAccess): object => ({
  accessor: access.accessor,
  environment: access.environment,
  emergency: access.kind === 'emergency',
  entity_id: access.entityId,
  client_name: access.clientName,
  reason: access.reason,
  approved_by: access.approvedBy,
  issue_time: access.issueTime,
  expire_time: access.expireTime,
  valid: access.isValid,
});

const rowOf = (access: TemporaryAccess): readonly string[] => [
  access.accessor,
  access.environment,
  access.clientName,
  access.approvedBy.join(', ') || 'nobody (emergency)',
  access.isValid ? access.expireTime : 'ended; its credentials may still be valid',
  access.reason,
];

/** `coffer access list`. */
export async function list(context: CommandContext): Promise<number> {
  const { args, print } = context;
  const [name = ''] = args;
  const accesses = await withProjects(context, 'Error listing temporary access', async (send) =>
    listAccess(send, await readProject(send, name)),
  );
  if (print.value(accesses.map(accessJson))) return 0;
  const rows = accesses.map((access) => rowOf(access).map((cell) => visibleLine(cell)));
  const titles = ['Accessor', 'Environment', 'Holder', 'Approved by', 'Ends', 'Reason'];
  print.line(rows.length > 0 ? titledTable(titles, rows) : `Nobody has temporary access to ${name}.`);
  return 0;
}

/** The named accesses, or else the caller's own. @throws ProjectError for an accessor that is not listed */
async function chooseAccesses(
  send: SendRequest,
  name: string,
  accessors: readonly string[],
): Promise<readonly TemporaryAccess[]> {
  const accesses = await listAccess(send, await readProject(send, name));
  if (accessors.length === 0) {
    const { data: own } = await read<{ entity_id: string }>(send, 'auth/token/lookup-self');
    if (!own?.entity_id) throw new ProjectError('invalid', 'This token has no entity: name the accessors to end.');
    return accesses.filter(({ entityId }) => entityId === own.entity_id);
  }
  const unknown = accessors.filter((accessor) => !accesses.some((access) => access.accessor === accessor));
  if (unknown.length > 0)
    throw new ProjectError('missing', `Nothing was ended: "access list ${name}" does not have ${unknown.join(', ')}.`);
  return accesses.filter(({ accessor }) => accessors.includes(accessor));
}

/** `coffer access end`. */
export async function end(context: CommandContext): Promise<number> {
  const { args, print } = context;
  const [name = '', ...accessors] = args;
  const ended = await withProjects(context, 'Error ending temporary access', async (send) => {
    const chosen = await chooseAccesses(send, name, accessors);
    await endAccess(send, chosen);
    return chosen;
  });
  for (const access of ended) print.line(`Success! Ended ${visibleLine(describeAccess(access))}.`);
  if (ended.length === 0) print.line(`You have no temporary access to ${name}.`);
  return 0;
}
