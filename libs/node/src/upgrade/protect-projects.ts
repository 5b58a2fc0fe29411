import { loopShare } from '@coffer/kernel';
import { projectNamesIn, protectionGaps, settingsName, withProtectingVersion, withoutGap } from '@coffer/projects';
import type { ProtectionGap } from '@coffer/projects';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { ListedGroup } from '@coffer/core-api';
import type { MigrationContext } from './migrations.ts';

/**
 * Deletes the generated rules that let approvers, or the members of other projects, read a protected environment, and
 * keeps earlier clients from writing them back.
 */
export async function protectProjects(context: MigrationContext): Promise<void> {
  for await (const namespace of context.services.namespaces.within(ROOT_NAMESPACE)) {
    context.signal.throwIfAborted();
    for (const gap of protectionGaps(await projectSettings(context, namespace))) {
      await loopShare();
      await close(context, namespace, gap);
    }
  }
}

async function projectSettings(
  { services }: MigrationContext,
  namespace: NamespaceRef,
): Promise<ReadonlyMap<string, ListedGroup>> {
  const settings = new Map<string, ListedGroup>();
  for await (const group of services.identity.simulated().groups(namespace)) {
    const [project] = projectNamesIn([group.name]);
    if (project !== undefined && group.name === settingsName(project)) settings.set(project, group);
  }
  return settings;
}

async function close({ services, log }: MigrationContext, namespace: NamespaceRef, gap: ProtectionGap): Promise<void> {
  const { identity, policies, transactor } = services;
  const { project, policy } = gap;
  const isNarrowed = await transactor.run(async (tx) => {
    await identity.changeGroupMetadata(tx, namespace, settingsName(project), (metadata) =>
      withProtectingVersion(project, metadata),
    );
    const stored = await policies.read(tx, namespace.id, policy);
    const text = stored && withoutGap(gap, stored.text);
    if (!stored || text === undefined) return false;
    await policies.write(tx, namespace, policy, { text, cas: stored.version });
    return true;
  });
  if (!isNarrowed) return;
  log.info('narrowed a policy that opened a protected environment', { namespace: namespace.path, policy });
}
