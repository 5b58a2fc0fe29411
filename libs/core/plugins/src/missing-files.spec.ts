import { lacksPluginFiles } from './missing-files.ts';
import type { PluginService } from './plugin-service.ts';

const ENTRY = { versions: [], deregistered: [{ version: 'v1.0.0', command: 'no-such-program' }] };

/** A node whose catalog has only `ENTRY`, and whose only mount is of that plugin. */
function nodeWithMountOf(version: string): PluginService {
  const mount = { table: 'secret', type: 'old', pluginVersion: version, external: { version } };
  const deps = {
    settings: { directory: import.meta.dirname },
    barrier: {
      list: (prefix: string) => (prefix.endsWith('/secret/') ? ['old'] : []),
      getParsed: () => ENTRY,
    },
    namespaces: () => ({ mountsWithin: () => [mount] }),
  };
  return { deps } as unknown as PluginService;
}

it('needs the file of a deregistered version only while a mount uses it', async () => {
  expect(await lacksPluginFiles(nodeWithMountOf('v1.0.0'))).toBe(true);
  expect(await lacksPluginFiles(nodeWithMountOf('v2.0.0'))).toBe(false);
});
