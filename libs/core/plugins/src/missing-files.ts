import { access, constants } from 'node:fs/promises';
import { join } from 'node:path';
import { ReadOnlyMountView } from '@coffer/core-records';
import { CATALOG_PREFIX, PLUGIN_KINDS, readEntries } from './catalog.ts';
import type { PluginService } from './plugin-service.ts';

/** Whether this node lacks the program of a registered plugin. Starts none. */
export async function lacksPluginFiles({ deps: { barrier, settings } }: PluginService): Promise<boolean> {
  const view = new ReadOnlyMountView(barrier, CATALOG_PREFIX);
  const isMissing = async (command: string): Promise<boolean> =>
    settings.directory === undefined ||
    access(join(settings.directory, command), constants.X_OK).then(
      () => false,
      () => true,
    );
  for (const kind of PLUGIN_KINDS)
    for (const { versions } of (await readEntries(view, kind)).values())
      for (const { command } of versions) if (await isMissing(command)) return true;
  return false;
}
