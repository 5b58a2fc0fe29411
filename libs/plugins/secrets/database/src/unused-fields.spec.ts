import { openEngine } from '@coffer/testing';
import { DatabaseEngine } from './database.engine.ts';

const ADDRESSES: Record<string, object> = {
  postgresql: { connection_url: 'host=db user=app' },
  mysql: { connection_url: 'app@tcp(db:3306)/' },
  redis: { host: 'db', port: 6379 },
  influxdb: { host: 'db' },
  mongodb: { connection_url: 'mongodb://db' },
  mssql: { connection_url: 'sqlserver://db' },
};

async function warningsOf(type: string, fields: object) {
  const engine = await openEngine(new DatabaseEngine(), { system: { hostsWithoutTls: () => ['db'] } });
  const connection = { plugin_name: `${type}-database-plugin`, verify_connection: false, ...ADDRESSES[type] };
  const response = await engine.update('config/db', { ...connection, ...fields });
  await engine.close();
  return response?.warnings ?? [];
}

describe('connection fields of another database type', () => {
  it.each([
    ['postgresql', 'tls', true],
    ['postgresql', 'tls_server_name', 'db.example'],
    ['postgresql', 'tls_min_version', 'tls13'],
    ['influxdb', 'tls_server_name', 'db.example'],
  ])('%s rejects the protection %s', async (type, name, value) => {
    await expect(warningsOf(type, { [name]: value })).rejects.toThrow(`${name} is not supported`);
  });

  it.each([
    ['mysql', 'port', 3307],
    ['mysql', 'tls_min_version', 'tls12'],
    ['mysql', 'password_authentication', 'scram-sha-256'],
    ['redis', 'connection_url', 'redis://other'],
    ['redis', 'connect_timeout', '5s'],
    ['postgresql', 'write_concern', '{}'],
    ['mongodb', 'contained_db', true],
    ['mssql', 'write_concern', '{}'],
  ])('%s warns of %s', async (type, name, value) => {
    expect(await warningsOf(type, { [name]: value })).toEqual([`${name} has no effect with ${type}-database-plugin`]);
  });

  it.each([
    ['postgresql', { tls: false, tls_server_name: '', password_authentication: 'scram-sha-256' }],
    ['mysql', { tls_server_name: 'db.example' }],
    ['redis', { tls: true, insecure_tls: true }],
    ['influxdb', { tls_min_version: 'tls13', connect_timeout: '5s' }],
  ])('%s does not warn of empty fields or its own', async (type, fields) => {
    expect(await warningsOf(type, fields)).toEqual([]);
  });
});
