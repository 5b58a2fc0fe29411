import { access, constants } from 'node:fs/promises';
import { join } from 'node:path';
import { ReadOnlyMountView } from '@coffer/core-records';
import { CATALOG_PREFIX, PLUGIN_KINDS, readEntries } from './catalog.ts';
import { mountsOf, usersOf } from './plugin-mounts.ts';
import type { PluginService } from './plugin-service.ts';

/** Whether this node lacks the program of a registered plugin, or of a deregistered one in use. Starts none. */
export async function lacksPluginFiles(service: PluginService): Promise<boolean> {
  const { barrier, settings } = service.deps;
  const view = new ReadOnlyMountView(barrier, CATALOG_PREFIX);
  const isMissing = async (command: string): Promise<boolean> =>
    settings.directory === undefined ||
    access(join(settings.directory, command), constants.X_OK).then(
      () => false,
      () => true,
    );
  for (const kind of PLUGIN_KINDS)
    for (const [name, { versions, deregistered = [] }] of await readEntries(view, kind)) {
      for (const { command } of versions) if (await isMissing(command)) return true;
      for (const kept of deregistered) {
        if (!(await isMissing(kept.command))) continue;
        const mounts = await mountsOf(service, kind, name);
        if (usersOf(mounts, kind, kept).length > 0) return true;
      }
    }
  return false;
}
