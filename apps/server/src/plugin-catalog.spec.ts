import type { EngineType, PluginInfo } from '@coffer/sdk';
import { probedNode } from './probes/probed-node.fixture.ts';

/** Paths of the mounts that were made, in order. */
const made: string[] = [];
const type: EngineType = {
  help: { synopsis: 'Notes when it is made.', description: '' },
  paths: [],
  create: (mount) => made.push(mount.path()),
};
const INFOS: readonly PluginInfo[] = [
  { kind: 'secret', names: ['store', 'store-v2'] },
  { kind: 'secret', names: ['sql'], databases: ['b-plugin', 'a-plugin'] },
  { kind: 'auth', names: ['people'] },
];

let node: Awaited<ReturnType<typeof probedNode>>;
beforeAll(async () => {
  node = await probedNode(...INFOS.map((info) => ({ info, type })));
  const mounts = { 'mounts/a': 'store', 'mounts/b': 'store', 'mounts/db': 'sql', 'auth/a': 'people' };
  for (const [path, name] of Object.entries(mounts)) await node.ask('POST', `sys/${path}`, { type: name });
});
afterAll(() => node.close());
beforeEach(() => {
  made.length = 0;
});

describe('sys/plugins/catalog without a plugin directory', () => {
  const ask = (method: string, path: string) => node.ask(method, `sys/plugins/catalog${path}`);

  it('lists what can be mounted', async () => {
    expect((await ask('GET', '')).data).toMatchObject({ auth: ['people'], secret: ['sql', 'store'] });
    expect((await ask('GET', '/database?list=true')).data).toEqual({ keys: ['a-plugin', 'b-plugin'] });
    expect((await ask('GET', '/database/a-plugin')).data).toMatchObject({ name: 'a-plugin', builtin: true });
    expect((await ask('GET', '/store')).body.warnings).toHaveLength(1);
  });

  it.each([
    ['DELETE', '/mine', 204],
    ['GET', '/nonsense?list=true', 405],
    ['GET', '/secret', 405],
    ['GET', '/secret/none', 404],
    ['GET', '/constructor/store', 404],
  ])('%s %s is %d', async (method, path, status) => {
    expect((await ask(method, path)).status).toBe(status);
  });

  const valid = { sha256: 'd17c', command: 'x' };
  it.each<[Record<string, unknown>, number, string]>([
    [{ command: 'x' }, 400, 'missing SHA-256 value'],
    [{ sha256: 'd17c' }, 400, 'missing command value'],
    [{ ...valid, sha256: 'zz' }, 400, 'Could not decode SHA-256 value from Hex'],
    [{ ...valid, version: 'no' }, 400, 'is not a valid semantic version'],
    [{ ...valid, env: ['NAME'] }, 400, 'env: expected entries as NAME=value'],
    [{ ...valid, args: ['\0'] }, 400, 'NUL'],
    [{ ...valid, oci_image: 'plugin' }, 400, 'not in containers'],
    [{ ...valid, download: true }, 400, 'copy the binary'],
    [valid, 500, 'plugin directory is not configured'],
  ])('registers nothing: %j', async (sent, status, text) => {
    const response = await node.ask('POST', 'sys/plugins/catalog/secret/mine', sent);
    expect([response.status, response.body.errors]).toEqual([status, [expect.stringContaining(text)]]);
  });
});

describe('sys/plugins/reload', () => {
  const reload = (sent: Record<string, unknown>) => node.ask('POST', 'sys/plugins/reload/backend', sent);

  it.each([
    ['secret/store-v2', ['a/', 'b/']],
    ['auth/store-v2', []],
    ['database/a-plugin', ['db/']],
    ['unknown/a-plugin', ['db/']],
    ['secret/a-plugin', []],
  ])('reloads by type and name: %s', async (plugin, expected) => {
    await node.ask('POST', `sys/plugins/reload/${plugin}`, {});
    expect(made).toEqual(expected);
  });

  it('reloads the mounts of a plugin, or those that are named', async () => {
    expect(Object.keys((await reload({ plugin: 'store-v2' })).data ?? {})).toEqual(['reload_id']);
    await reload({ mounts: ['/b', 'auth/a'] });
    expect(made).toEqual(['a/', 'b/', 'b/', 'auth/a/']);
  });

  it.each<[Record<string, unknown>, string]>([
    [{}, 'plugin or mounts must be provided'],
    [{ plugin: 'store', mounts: ['a'] }, 'plugin and mounts cannot be set at the same time'],
    [{ mounts: ['a', 'none'] }, 'mounts: no reloadable mount at "none/"'],
    [{ mounts: ['sys'] }, 'mounts: no reloadable mount at "sys/"'],
  ])('rejects %j, and reloads nothing', async (sent, text) => {
    const { status, body } = await reload(sent);
    expect([status, body.errors, made]).toEqual([400, [text], []]);
  });
});
