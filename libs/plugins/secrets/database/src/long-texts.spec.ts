import { openEngine } from '@coffer/testing';
import { DatabaseEngine } from './database.engine.ts';

describe('texts without end', () => {
  const connection = {
    plugin_name: 'postgresql-database-plugin',
    connection_url: 'host=db user=keeper',
    verify_connection: false,
  };

  it.each([
    ['config/shop', { tls_ca: 'x'.repeat(2_000_000) }, 'tls_ca: expected at most 1048576 characters, got 2000000'],
    ['config/shop', { private_key: 'x'.repeat(70_000) }, 'private_key: expected at most 65536 characters'],
    ['config/shop', { root_rotation_statements: ['x'.repeat(40_000), 'x'.repeat(40_000)] }, 'root_rotation_statements'],
    ['roles/app', { revocation_statements: 'x'.repeat(70_000) }, 'revocation_statements: expected at most 65536'],
    ['static-roles/app', { rotation_statements: 'x'.repeat(70_000) }, 'rotation_statements: expected at most 65536'],
  ])('are refused by %s: %#', async (path, fields, text) => {
    const engine = await openEngine(new DatabaseEngine(), { system: { hostsWithoutTls: () => ['db'] } });
    await engine.update('config/shop', { ...connection, tls_ca: 'x'.repeat(200_000) });
    const needed = { db_name: 'shop', username: 'app', rotation_period: '1h', skip_import_rotation: true };
    await expect(engine.update(path, { ...(path === 'config/shop' ? {} : needed), ...fields })).rejects.toMatchObject({
      status: 400,
      message: expect.stringContaining(text) as string,
    });
    await engine.close();
  });
});
