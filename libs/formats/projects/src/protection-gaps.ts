/* Rules that earlier releases generated, and that open a protected environment to others than its readers. */
import { isGenerated, withChecksum } from './checksum.ts';
import { roleName, rolesOf } from './names.ts';
import type { Role } from './names.ts';
import { roleRules } from './policies.ts';
import type { Project } from './project.ts';
import { ProjectError } from './request.ts';
import { projectOf } from './settings.ts';
import type { Group } from './settings.ts';
import { withoutOpeningShares } from './shared-paths.ts';

/** What must change in the policy of a role. */
export interface ProtectionGap {
  readonly project: string;
  readonly policy: string;
  readonly role: Role;
  /** It must have no rule for these. */
  readonly paths: ReadonlySet<string>;
}

/** Generated rules are separated by empty lines, and contain none. */
const SEPARATOR = '\n\n';

const pathOf = (rule: string): string => /^path "([^"]+)"/.exec(rule)?.[1] ?? '';
const pathsOf = (project: Project, role: Role): ReadonlySet<string> =>
  new Set(roleRules(project, role).split(SEPARATOR).map(pathOf));

const unprotected = (project: Project): Project => ({
  ...project,
  environments: project.environments.map((environment) => ({ ...environment, isProtected: false })),
});

/** Settings that were edited into an invalid form say nothing about the project's policies. */
function validProjects(settings: ReadonlyMap<string, Pick<Group, 'metadata'>>): readonly Project[] {
  return [...settings].flatMap(([name, group]) => {
    try {
      return projectOf(name, group) ?? [];
    } catch (error) {
      if (error instanceof ProjectError) return [];
      throw error;
    }
  });
}

/** @param settings the groups with the settings of one namespace's projects, by the project's name */
export function* protectionGaps(settings: ReadonlyMap<string, Pick<Group, 'metadata'>>): Generator<ProtectionGap> {
  const projects = validProjects(settings);
  for (const project of projects) {
    const guarded = withoutOpeningShares(project, projects);
    for (const role of rolesOf(project)) {
      // Approvers used to read each environment as if it were unprotected.
      const former = role === 'approver' ? unprotected(project) : project;
      const paths = pathsOf(former, role).difference(pathsOf(guarded, role));
      if (paths.size > 0) yield { project: project.name, policy: roleName(project.name, role), role, paths };
    }
  }
}

/**
 * Adds no rule, so it gives no access back that was removed from the policy.
 *
 * @returns the policy without the gap; undefined if it has none, or if an administrator has edited it
 */
export function withoutGap({ policy: name, paths }: ProtectionGap, stored: string): string | undefined {
  const text = stored.trim();
  if (!isGenerated(name, text)) return undefined;
  const rules = text.split(SEPARATOR).slice(1);
  const kept = rules.filter((rule) => !paths.has(pathOf(rule)));
  const closed = withChecksum(name, kept.join(SEPARATOR));
  return closed === text ? undefined : closed;
}
