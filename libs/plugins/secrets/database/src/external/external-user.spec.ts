import type { DatabasePlugin } from '@coffer/sdk';
import { openEngine } from '@coffer/testing';
import { DatabaseEngine } from '../database.engine.ts';

async function open() {
  const deleted: string[] = [];
  const plugin = {
    initialize: (config: object) => Promise.resolve(config),
    close: () => undefined,
    isStale: false,
    createUser: () => Promise.resolve('app'),
    deleteUser: (name: string) => Promise.resolve(void deleted.push(name)),
  } as unknown as DatabasePlugin;
  const databasePlugins = { select: () => Promise.resolve(''), open: () => Promise.resolve(plugin) };
  const engine = await openEngine(new DatabaseEngine(), { system: { databasePlugins } });
  await engine.update('config/db', { plugin_name: 'plugin', allowed_roles: '*', username_template: '{{.RoleName}}' });
  await engine.update('roles/app', { db_name: 'db', creation_statements: 'CREATE' });
  return { engine, deleted };
}

// A plugin may add a password to an existing user, as Redis does. Sparing that user would leave the revoked one valid.
it('deletes the user of a revoked lease, even if a later lease has the same name', async () => {
  const { engine, deleted } = await open();
  const first = await engine.read('creds/app');
  await engine.read('creds/app');
  await engine.revoke(first);
  await engine.close();
  expect(deleted).toEqual(['app']);
});

it.each([
  [{ host: 'other' }, [expect.stringContaining('may still be valid')]],
  [{ password: 'new', api_token: 'new', max_open_connections: 2 }, []],
])('revokes after the change %j, and warns if that may be an address', async (change, warnings) => {
  const { engine, deleted } = await open();
  const creds = await engine.read('creds/app');
  await engine.update('config/db', change);
  await engine.revoke(creds);
  await engine.close();
  expect([deleted, engine.warnings]).toEqual([['app'], warnings]);
});
