import type { DatabasePlugin } from '@coffer/sdk';
import { openEngine } from '@coffer/testing';
import { DatabaseEngine } from '../database.engine.ts';

async function open(host = 'first') {
  const deleted: string[] = [];
  const hosts: unknown[] = [];
  const start = (): DatabasePlugin => {
    let host: unknown;
    return {
      initialize: (config: { host?: unknown }) => {
        host = config.host;
        return Promise.resolve(config);
      },
      close: () => undefined,
      isStale: false,
      createUser: () => Promise.resolve('app'),
      deleteUser: (name: string) => {
        if (host === 'dead') return Promise.reject(new Error('no route to host'));
        hosts.push(host);
        return Promise.resolve(void deleted.push(name));
      },
    } as unknown as DatabasePlugin;
  };
  const databasePlugins = { select: () => Promise.resolve(''), open: () => Promise.resolve(start()) };
  const engine = await openEngine(new DatabaseEngine(), { system: { databasePlugins } });
  await engine.update('config/db', {
    plugin_name: 'plugin',
    host,
    allowed_roles: '*',
    username_template: '{{.RoleName}}',
  });
  await engine.update('roles/app', { db_name: 'db', creation_statements: 'CREATE' });
  return { engine, deleted, hosts };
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
  ['first', undefined, ['first'], []],
  ['first', { host: 'other' }, ['other', 'first'], []],
  ['first', { password: 'new', api_token: 'new', max_open_connections: 2 }, ['first'], []],
  ['dead', { host: 'other' }, ['other'], [expect.stringContaining('may still be valid')]],
  ['first', { host: 'dead' }, ['first'], [expect.stringContaining('may still be valid')]],
])('revokes a user of the host %s after the deletion or change %j', async (host, change, expected, warnings) => {
  const { engine, hosts } = await open(host);
  const creds = await engine.read('creds/app');
  await (change ? engine.update('config/db', change) : engine.delete('config/db'));
  await engine.revoke(creds);
  await engine.close();
  expect([hosts, engine.warnings]).toEqual([expected, warnings]);
});
