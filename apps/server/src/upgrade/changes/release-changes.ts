import { groupPath, policyPath, projectNamesIn, protectionGaps, settingsName } from '@coffer/projects';
import type { Role } from '@coffer/projects';
import type { JsonObject } from '@coffer/sdk';
import type { StoredNamespace } from '../stored-namespaces.ts';
import type { Change, Find, Finding, Source } from './change.ts';
import { INVALID_OIDS } from './pki-oids.ts';

/** The previous release reports the owners that have lost their access as a condition. */
async function* ownerlessSenders(namespace: StoredNamespace, { reader }: Source): AsyncIterable<Finding> {
  const route = `${reader.top}sys/conditions`;
  const report = await reader.readOptional(route);
  for (const condition of (report?.conditions ?? []) as readonly JsonObject[]) {
    if (condition.code !== 'owner-lost-access') continue;
    if (condition.status === 'unknown') reader.markUnknown(route, `owner-lost-access: ${String(condition.message)}`);
    else if (condition.namespace === namespace.path) yield { path: namespace.path + String(condition.path) };
  }
}

/** Returns a `Find` of the policies of these roles that open a protected environment. */
function openingPolicies(isOfRole: (role: Role) => boolean): Find {
  return async function* (namespace, { reader }) {
    const settings = new Map<string, { metadata: Record<string, string> | null }>();
    for (const project of projectNamesIn(namespace.policies.map(({ name }) => name))) {
      const group = await reader.readOptional(namespace.path + groupPath(settingsName(project)));
      if (group) settings.set(project, { metadata: group.metadata as Record<string, string> | null });
    }
    for (const { policy, role, paths } of protectionGaps(settings)) {
      const rules = namespace.policies.find(({ name }) => name === policy)?.rules ?? [];
      const opening = rules.find(({ path }) => paths.has(path));
      if (opening && isOfRole(role)) yield { path: namespace.path + policyPath(policy), detail: opening.path };
    }
  };
}

/** The differences from the previous release, which `operator upgrade check` goes through. */
export const RELEASE_CHANGES: readonly Change[] = [
  {
    code: 'owner-lost-access',
    needsAction: true,
    change: 'Its owner has lost access, so it is paused',
    remedy: 'Check where it sends. Then write it with take_over=true, or delete it',
    find: ownerlessSenders,
  },
  {
    code: 'protected-share',
    needsAction: true,
    change: "An unprotected environment no longer reads another project's protected one",
    remedy: 'Run "coffer project create NAME" to remove the share, or add -protect=ENV to keep it',
    find: openingPolicies((role) => role.startsWith('reader.')),
  },
  {
    code: 'project-approvers',
    needsAction: false,
    change: "The project's approvers no longer read a protected environment",
    remedy: 'Give "reader -env=ENV" to approvers who must still read',
    find: openingPolicies((role) => role === 'approver'),
  },
  INVALID_OIDS,
];
