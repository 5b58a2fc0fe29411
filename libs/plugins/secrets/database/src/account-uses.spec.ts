import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { DatabaseEngine } from './database.engine.ts';

const CONNECTION = {
  plugin_name: 'postgresql-database-plugin',
  username: 'keeper',
  password: 'keeper-pw',
  verify_connection: false,
  allowed_roles: '*',
};

describe('the user of a connection', () => {
  let engine: OpenEngine;
  beforeEach(async () => {
    engine = await openEngine(new DatabaseEngine(), { system: { hostsWithoutTls: () => ['db'] } });
  });
  afterEach(() => engine.close());

  const role = { db_name: 'shop', rotation_period: '1h', skip_import_rotation: true };

  it.each(['postgresql://{{username}}:{{password}}@db/shop', 'host=db user=keeper password=keeper-pw'])(
    'is that of no static role: %s',
    async (url) => {
      await engine.update('config/shop', { ...CONNECTION, connection_url: url });
      await expect(engine.update('static-roles/mine', { ...role, username: 'keeper' })).rejects.toThrow(
        'username: "keeper" is the root user of the connection itself',
      );
      await engine.update('static-roles/mine', { ...role, username: 'clerk' });
    },
  );

  it.each([
    ['keeper', 'KEEPER'],
    ['k'.repeat(63), `${'k'.repeat(63)}x`],
  ])('is not reached by a name that the database lowercases or truncates: %s', async (own, username) => {
    const connection_url = 'postgresql://{{username}}:{{password}}@db/shop';
    await engine.update('config/shop', { ...CONNECTION, connection_url, username: own });
    const unquoted = { ...role, username, rotation_statements: `ALTER ROLE {{name}} PASSWORD '{{password}}'` };
    await expect(engine.update('static-roles/mine', unquoted)).rejects.toThrow('the connection itself');
  });
});
