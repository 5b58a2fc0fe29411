import { planProject } from './create.ts';
import type { Connection } from './connect/connection.ts';
import { findRoles, listConnections, roleWarnings } from './connect/stored-connections.ts';
import { approverHint } from './members.ts';
import { mergePlans } from './plan.ts';
import { WRITES } from './policies.ts';
import { environmentPath } from './project.ts';
import type { Project } from './project.ts';
import { ProjectError, optionalRequest } from './request.ts';
import type { SendRequest } from './request.ts';
import { listMembers } from './role-groups.ts';
import type { Member } from './role-groups.ts';
import { readProject } from './settings.ts';

export interface ProjectReport {
  readonly project: Project;
  /** Undefined if the caller may not read them. */
  readonly members: readonly Member[] | undefined;
  readonly connections: readonly Connection[];
  /** Manual edits, unfinished changes, missing approvers, and clients that need no approval. */
  readonly warnings: readonly string[];
  /** What the token or the server could not check. */
  readonly unknown: readonly string[];
}

interface AccessRow {
  readonly name: string;
  readonly capabilities: readonly string[];
  readonly conditions: readonly { readonly type: string; readonly capabilities: readonly string[] }[];
}

const NAMES_MAX = 10;

const writesAlone = ({ capabilities, conditions }: AccessRow): boolean =>
  WRITES.some(
    (write) =>
      capabilities.includes(write) &&
      !conditions.some((each) => each.type === 'approval' && each.capabilities.includes(write)),
  );

/** Asks about both the secret and the folder. @returns undefined if the access review is not available */
async function unreviewedWriters(send: SendRequest, secret: string): Promise<readonly string[] | undefined> {
  const names = new Set<string>();
  for (const path of [secret, `${secret}/`]) {
    const report = await optionalRequest<{ rows: AccessRow[] }>(send, {
      method: 'GET',
      path: 'sys/access/who',
      query: { path },
    });
    if (!report?.data) return undefined;
    for (const { name } of report.data.rows.filter(writesAlone)) names.add(name);
  }
  return [...names];
}

function unknownIfDenied(error: unknown): undefined {
  if (!(error instanceof ProjectError) || error.kind !== 'denied') throw error;
}

/** Shows as much as the caller may see. @throws ProjectError */
export async function showProject(send: SendRequest, name: string): Promise<ProjectReport> {
  const project = await readProject(send, name);
  const optional: SendRequest = (request) => send({ ...request, isOptional: true });
  const members = await listMembers(optional, project).catch(unknownIfDenied);
  const objects = await planProject(optional, { name }).catch(unknownIfDenied);
  const plan = objects ?? mergePlans([]);
  const warnings = [...plan.conflicts, ...plan.warnings, ...(members ? approverHint(project, members) : [])];
  const pending = plan.steps.map(({ object }) => object).join(', ');
  if (pending) warnings.push(`Missing or out of date: ${pending}. Run "project create ${name}" to apply the settings.`);
  const unknown = [
    ...(members ? [] : ['the members']),
    ...(objects ? [] : ['whether the policies match the settings']),
  ];
  for (const environment of project.environments.filter(({ isProtected }) => isProtected)) {
    const path = environmentPath(project, environment.name);
    const writers = await unreviewedWriters(send, path);
    if (!writers) unknown.push(`who can change ${path} without approval`);
    else if (writers.length > 0) {
      const more = writers.length > NAMES_MAX ? ` and ${String(writers.length - NAMES_MAX)} more` : '';
      warnings.push(`${path} can be changed without approval by: ${writers.slice(0, NAMES_MAX).join(', ')}${more}.`);
    }
  }
  const connections = await listConnections(send, project);
  const roles = await findRoles(optional, connections).catch(unknownIfDenied);
  if (roles) warnings.push(...roles.flatMap((role) => roleWarnings(project, role)));
  else unknown.push('whether the auth roles match the connections');
  return { project, members, connections, warnings, unknown };
}
