import { findRoles, listConnections, rolePaths } from './connect/stored-connections.ts';
import { dependentsOf, holdersOf } from './dependents.ts';
import { groupPath, policyPath, roleName, rolesOf, settingsName } from './names.ts';
import { groupIdPath, planObjects, policyNames } from './objects.ts';
import type { Plan, Step } from './plan.ts';
import type { Project } from './project.ts';
import { optionalRequest, read } from './request.ts';
import type { SendRequest } from './request.ts';
import type { Group } from './settings.ts';

export const deleteStep = (object: string, path: string): Step => ({
  action: 'delete',
  object,
  request: { method: 'DELETE', path },
});

/** A caller without `sudo` on the list finds only the requests that they made or may approve. */
async function pendingRequests(send: SendRequest, project: string): Promise<readonly string[]> {
  type Pending = Record<string, { request_path: string; factors: readonly { group_names: readonly string[] }[] }>;
  const list = await optionalRequest<{ key_info: Pending }>(send, {
    method: 'LIST',
    path: 'sys/control-group/requests',
  });
  return Object.values(list?.data?.key_info ?? {})
    .filter(({ factors }) => factors.some((factor) => factor.group_names.includes(roleName(project, 'approver'))))
    .map((request) => `A pending request for ${request.request_path} needs the project's approvers.`);
}

/** Deletes no secret, mount, entity or provider's group. The warnings name what depends on the project. */
export async function planDeletion(send: SendRequest, project: Project): Promise<Plan> {
  const { name } = project;
  const policies = policyNames(project);
  const roles = await findRoles(send, await listConnections(send, project));
  const steps = rolePaths(roles).map((path) => deleteStep(path, path));
  // The workloads' policy only restricts, so it goes last. Groups follow, as owners could otherwise recreate them.
  for (const policy of policies.toReversed())
    if ((await read(send, policyPath(policy))).data) steps.push(deleteStep(`policy ${policy}`, policyPath(policy)));
  // The settings go last, so that the next run finds what an interrupted one left.
  const groups = [...rolesOf(project).map((role) => roleName(name, role)), settingsName(name)];
  const isOwn = (object: string): boolean =>
    groups.some((group) => [group, groupPath(group), policyPath(group)].includes(object)) ||
    steps.some(({ request }) => request.path === object);
  const edits = await planObjects(send, project, project);
  const warnings = [...edits.warnings, ...edits.conflicts, ...(await pendingRequests(send, name))];
  for (const group of groups) {
    const { data } = await read<Group>(send, groupPath(group));
    if (data?.type !== 'internal') continue;
    steps.push(deleteStep(`group ${group}`, groupIdPath(data)));
    const others = (await dependentsOf(send, groupIdPath(data))).names.filter((object) => !isOwn(object));
    if (others.length > 0) warnings.push(`The group ${group} also approves for: ${others.join(', ')}.`);
    if (data.parent_group_ids?.length) warnings.push(`The members of ${group} also leave its parent groups.`);
  }
  const { holders, unknown } = await holdersOf(send, policies, isOwn);
  return { steps, conflicts: [], warnings: [...warnings, ...holders, ...unknown] };
}
