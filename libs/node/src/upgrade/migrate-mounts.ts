import type { MountEntry } from '@coffer/core-api';
import { callEngine } from '@coffer/core-engine-host';
import { AssertionFailure } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { MigrationContext } from './migrations.ts';

const MOUNT_MS_MAX = 10 * 60_000;

/**
 * Runs a migration in each mount whose type declares it in `EngineType.migrations`.
 *
 * @throws Error that names the mounts which failed, after all others are done
 */
export async function migrateMounts(context: MigrationContext, name: string): Promise<void> {
  const failed: string[] = [];
  for await (const entry of context.services.namespaces.mountsWithin(ROOT_NAMESPACE)) {
    context.signal.throwIfAborted();
    try {
      await migrateMount(context, entry, name);
    } catch (error) {
      if (error instanceof AssertionFailure || context.signal.aborted) throw error;
      const mount = entry.namespace.path + entry.path;
      context.log.error('failed to migrate the data of a mount', { migration: name, mount, error });
      failed.push(mount);
    }
  }
  if (failed.length > 0) throw new Error(`these mounts were not migrated: ${failed.join(', ')}`);
}

async function migrateMount(context: MigrationContext, entry: MountEntry, name: string): Promise<void> {
  const { mounts } = context.services;
  if (entry.external) return;
  const type = await mounts.typeOf(entry);
  const migration = type?.migrations?.[name];
  if (!migration) return;
  await mounts.awaken(entry.namespace);
  const mount = mounts.live(entry.uuid);
  if (!mount || mount.engine === undefined) throw new Error('the mount is not loaded');
  const call = { hook: name, limitMs: MOUNT_MS_MAX, until: [context.signal] };
  await callEngine(mount, context.clock, call, () => migration.run(mount.engine));
}
