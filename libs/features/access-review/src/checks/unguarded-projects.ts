/* Finds the projects whose generated policies open a protected environment to others than its readers. */
import { posix } from 'node:path';
import type { Finding } from '@coffer/core-api';
import type { ParsedPolicy, PathRule } from '@coffer/core-policies/analysis';

interface RolePolicy {
  readonly name: string;
  readonly project: string;
  readonly grants: readonly PathRule[];
}

function policiesOfRole(all: readonly ParsedPolicy[], role: 'owner' | 'approver' | 'viewer'): readonly RolePolicy[] {
  return all.flatMap(({ name, rules }) => {
    const [, project, ofRole] = /^project\.([^.]+)\.([^.]+)$/.exec(name) ?? [];
    if (project === undefined || ofRole !== role) return [];
    return [{ name, project, grants: rules.filter(({ isProjectGrant }) => isProjectGrant) }];
  });
}

const findingOf = ({ name, project }: RolePolicy, message: string): Finding => ({
  path: `sys/policies/acl/${name}`,
  message,
  remedy: 'Update its policies with the command, and check its members with "coffer project show".',
  command: ['coffer project create', project],
});

/** The patterns by which a protected environment is shared, alone or with its project's folder, and that project. */
function protectedPatterns(owners: readonly RolePolicy[]): ReadonlyMap<string, string> {
  const projects = new Map<string, string>();
  for (const { project, grants } of owners)
    for (const { path, controlGroup } of grants)
      if (controlGroup) projects.set(path, project).set(`${posix.dirname(path)}/*`, project);
  return projects;
}

/** @param all the policies of one namespace */
export function* unguardedProjects(all: readonly ParsedPolicy[]): Generator<Finding> {
  const owners = policiesOfRole(all, 'owner');
  const protectedBy = protectedPatterns(owners);
  for (const approver of policiesOfRole(all, 'approver')) {
    const { project, grants } = approver;
    const readsProtected = ({ path, capabilities }: PathRule): boolean =>
      capabilities.has('read') && protectedBy.get(path) === project && path.includes(`/data/${project}/`);
    if (grants.some(readsProtected))
      yield findingOf(approver, `The approvers of the project ${project} read its protected environments.`);
  }
  // Viewers read what unprotected environments share, and owners appoint them alone.
  for (const viewer of policiesOfRole(all, 'viewer')) {
    const opened = new Set(viewer.grants.flatMap(({ path }) => protectedBy.get(path) ?? []));
    opened.delete(viewer.project);
    for (const other of opened) {
      const harm = `let anybody read a protected environment of ${other} without approval`;
      yield findingOf(viewer, `The owners of the project ${viewer.project} can ${harm}.`);
    }
  }
}
