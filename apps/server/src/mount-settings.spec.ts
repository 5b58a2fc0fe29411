import { definePath, field } from '@coffer/sdk';
import type { EngineType, MountContext } from '@coffer/sdk';
import { probedNode } from './probes/probed-node.fixture.ts';

const type: EngineType<MountContext> = {
  help: { synopsis: 'Responds with the name that it is asked for.', description: '' },
  paths: [
    definePath('item/:name', {
      fields: { name: field.name('A name.') },
      help: { synopsis: 'An item.' },
      update: { summary: 'Write', handler: (_: MountContext, { name }) => ({ data: { name } }) },
    }),
    definePath('claim', {
      fields: {},
      help: { synopsis: 'Claims a label below /.well-known/.' },
      update: {
        summary: 'Claim',
        handler: async ({ system }: MountContext, _fields, { view }): Promise<undefined> => {
          await system.claimWellKnown(view, new Map([['a/b/', 'item/']]));
        },
      },
    }),
    definePath('raw', {
      fields: {},
      rawBody: true,
      help: { synopsis: 'Takes a body that is no JSON.' },
      update: {
        summary: 'Write',
        handler: (_: MountContext, _fields, { request }) => ({ data: { raw: !!request.rawBody } }),
      },
    }),
  ],
  create: (mount) => mount,
};

const engine = type as unknown as EngineType;
const node = await probedNode(
  { info: { kind: 'secret', names: ['probe'] }, type: engine },
  { info: { kind: 'auth', names: ['door'] }, type: engine },
);
afterAll(() => node.close());

const mount = (path: string, more: object = {}) => node.ask('POST', `sys/mounts/${path}`, { type: 'probe', ...more });

describe('trim_request_trailing_slashes', () => {
  it('has a write authorized and served without the slash, while it is set', async () => {
    await mount('trim', { config: { trim_request_trailing_slashes: true } });
    const token = await node.tokenWith(`
      path "trim/item/a" { capabilities = ["update"] }
      path "trim/item/b/" { capabilities = ["update"] }`);
    expect((await node.ask('POST', 'trim/item/a/', {}, { token })).data).toEqual({ name: 'a' });
    expect((await node.ask('POST', 'trim/item/b/', {}, { token })).status).toBe(403);
    expect((await node.ask('POST', 'trim/raw/', [1])).data).toEqual({ raw: true });
    await node.ask('POST', 'sys/mounts/trim/tune', { trim_request_trailing_slashes: false });
    expect((await node.ask('POST', 'trim/item/a/', {})).status).toBe(400);
  });
});

describe('the plugin version of a mount', () => {
  const RUNNING = 'v1.21.0+builtin.coffer';

  it.each([
    ['v2.0.1+builtin.vault', 'v2.0.1+builtin.vault'],
    ['v1.21.0+coffer.0.3.0+builtin.coffer', RUNNING],
  ])('may be %s, with a warning, and reads back as %s', async (sent, shown) => {
    const path = sent.replaceAll(/\W/g, '');
    expect((await mount(path, { plugin_version: sent })).headers['x-coffer-warning']).toContain(RUNNING);
    await node.ask('POST', `sys/mounts/${path}/tune`, { plugin_version: sent });
    const { data } = await node.ask('GET', `sys/mounts/${path}`);
    expect(data).toMatchObject({ plugin_version: shown, running_plugin_version: RUNNING });
  });

  it('is no version of an external plugin', async () => {
    expect((await mount('external', { plugin_version: 'v9.0.0' })).status).toBe(400);
    await mount('external');
    expect((await node.ask('POST', 'sys/mounts/external/tune', { plugin_version: 'v9.0.0' })).status).toBe(400);
  });
});

describe('settings of a mount that have no effect', () => {
  it('draw a warning unless they are empty', async () => {
    const config = { allowed_managed_keys: ['a'], colour: 'red', identity_token_key: '', force_no_cache: true };
    const { status, headers } = await mount('idle', { config });
    expect([status, headers['x-coffer-warning']]).toEqual([204, 'config: these settings have no effect: [colour]']);
  });
});

describe('sys/well-known', () => {
  it('lists and reads the labels that mounts serve, until the mount is gone', async () => {
    await mount('known');
    await node.ask('POST', 'known/claim');
    const label = {
      mount_path: 'known/',
      mount_uuid: (await node.ask('GET', 'sys/mounts/known')).data?.uuid,
      prefix: 'item',
    };
    expect((await node.ask('GET', 'sys/well-known?list=true')).data).toEqual({
      keys: ['a/b'],
      key_info: { 'a/b': label },
    });
    expect((await node.ask('GET', 'sys/well-known/a/b')).data).toEqual({ label: 'a/b', ...label });
    await node.ask('DELETE', 'sys/mounts/known');
    expect((await node.ask('GET', 'sys/well-known/a/b')).status).toBe(404);
  });
});

describe('sys/internal/inspect/router', () => {
  it('shows where a mount stores its data', async () => {
    await mount('routed');
    const { accessor, uuid } = (await node.ask('GET', 'sys/mounts/routed')).data ?? {};
    const route = { accessor, mount_path: 'routed/', storage_prefix: `logical/${String(uuid)}/`, tainted: false };
    expect((await node.ask('GET', 'sys/internal/inspect/router/storage')).data?.storage).toContainEqual(
      expect.objectContaining(route),
    );
  });
});

describe('sys/mounts/auth/…', () => {
  it('reads and tunes an auth method without sudo, which sys/auth/… needs', async () => {
    await node.ask('POST', 'sys/auth/door', { type: 'door' });
    const token = await node.tokenWith('path "sys/*" { capabilities = ["read", "update"] }');
    const tune = (at: string) => node.ask('POST', `sys/${at}/door/tune`, { description: at }, { token });
    expect([(await tune('mounts/auth')).status, (await tune('auth')).status]).toEqual([204, 403]);
    const { data } = await node.ask('GET', 'sys/mounts/auth/door', undefined, { token });
    expect(data).toMatchObject({ type: 'door', description: 'mounts/auth' });
  });
});
