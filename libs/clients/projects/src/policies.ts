import { groupPath, readerRole, roleName, rolesOf, settingsName } from './names.ts';
import type { Role } from './names.ts';
import type { Project, ProjectEnvironment } from './project.ts';
import { checkProject } from './settings.ts';

/** Auth methods for people. Their aliases are names, whereas an AppRole's alias is a credential. */
export const USER_METHODS = ['userpass', 'passkey', 'ldap', 'oidc', 'jwt', 'okta', 'github', 'radius', 'kerberos'];
export const WRITES = ['create', 'update', 'patch', 'delete'];

const list = (items: readonly string[]): string => `[${items.map((item) => `"${item}"`).join(', ')}]`;
const block = (head: string, lines: readonly string[]): string =>
  `${head} {\n${lines.join('\n').replaceAll(/^/gm, '  ')}\n}`;
const rule = (path: string, capabilities: readonly string[], ...conditions: readonly string[]): string =>
  block(`path "${path}"`, [`capabilities = ${list(capabilities)}`, ...conditions]);

/** It names the writes, or it would also hold the reads that another role grants on the same pattern. */
function approval({ name }: Project, writes: readonly string[]): string {
  const identity = block('identity', [`group_names = ${list([roleName(name, 'approver')])}`, 'approvals = 1']);
  return block('control_group =', [
    block('factor "approvers"', [`controlled_capabilities = ${list(writes)}`, identity]),
  ]);
}

/** Only rules with the same pattern add up, so every role uses these two. */
function patterns({ mount, name }: Project, route: string, environment: string): readonly string[] {
  const path = `${mount}${route}/${name}/${environment}`;
  return [path, `${path}/*`];
}

function environmentRules(project: Project, environment: ProjectEnvironment, role: Role): readonly string[] {
  const { name, isProtected, credentials = [] } = environment;
  const isReader = role === readerRole(name);
  if (role.startsWith('reader.') && !isReader) return [];
  const mayRead = !isProtected || isReader || role === 'approver';
  const rules = (route: string, reads: readonly string[], allWrites: readonly string[]): readonly string[] => {
    const writes = role === 'developer' || role === 'owner' ? allWrites : [];
    if (reads.length + writes.length === 0) return [];
    const conditions = isProtected && writes.length > 0 ? [approval(project, writes)] : [];
    return patterns(project, route, name).map((path) => rule(path, [...reads, ...writes], ...conditions));
  };
  return [
    ...rules('data', mayRead ? ['read'] : [], WRITES),
    ...rules('metadata', ['read', 'list'], WRITES),
    ...rules('subkeys', ['read'], []),
    ...['delete', 'undelete', 'destroy'].flatMap((route) => rules(route, [], ['update'])),
    ...(mayRead ? credentials.map((path) => rule(path, ['read'])) : []),
  ];
}

/** Owners find people only by login name: reading an entity by ID, or listing members, would reveal role IDs. */
function ownerRules(project: Project): readonly string[] {
  const accessors = list(USER_METHODS.map((type) => `auth_${type}_*`));
  const byAlias = block('allowed_parameters =', ['"alias_name" = []', `"alias_mount_accessor" = ${accessors}`]);
  const members = block('allowed_parameters =', [
    '"member_entity_ids" = []',
    '"member_group_ids" = []',
    '"metadata" = []',
  ]);
  return [
    ...rolesOf(project).map((role) => rule(groupPath(roleName(project.name, role)), ['read', 'update'], members)),
    rule('sys/auth', ['read']),
    rule('identity/lookup/entity', ['update'], byAlias),
    rule('identity/lookup/group', ['update'], byAlias),
  ];
}

/** @throws ProjectError */
export function roleRules(project: Project, role: Role): string {
  checkProject(project);
  return [
    rule(groupPath(settingsName(project.name)), ['read']),
    rule(`${project.mount}metadata/${project.name}/`, ['list']),
    ...project.environments.flatMap((environment) => environmentRules(project, environment, role)),
    ...(role === 'approver' ? [rule('sys/control-group/authorize', ['update'])] : []),
    ...(role === 'owner' ? ownerRules(project) : []),
  ].join('\n\n');
}

export const WORKLOAD_RULES = rule('sys/control-group/authorize', ['deny']);
