import type { Connection } from '../connection.ts';
import { externalLeadsElsewhere, shownConfig } from './external-connection.ts';

const connection = (details: object, pluginName = 'plugin'): Connection => ({ pluginName, details }) as Connection;

it.each([
  ['mongodb://admin:p@ss@host/db', 'mongodb://admin:xxxxx@host/db'],
  ['admin:pass@account/db', 'admin:xxxxx@account/db'],
  ['server=host;Password=pass;database=a', 'server=host;Password=xxxxx'],
  ['scott/tiger@host:1521/a?sig=b&c=d', 'scott/xxxxx@host:1521/a?sig=xxxxx'],
  ['{{username}}/{{password}}@host:1521/a', '{{username}}/{{password}}@host:1521/a'],
  ['host=a password={{password}} port=1', 'host=a password={{password}} port=1'],
  ['db://{{username}}:{{password}}@host:1/a', 'db://{{username}}:{{password}}@host:1/a'],
  ['db://admin@host:1/a', 'db://admin@host:1/a'],
])('shows %s without its password', (url, shown) => {
  const details = { connection_url: url, password: 'a', client_secret: 'b', private_key: 'c', username: 'admin' };
  expect(shownConfig(connection(details))).toEqual({ connection_url: shown, username: 'admin' });
});

it('takes any unknown setting for an address', () => {
  const details = { endpoint: 'a', port: 1 };
  const before = connection(details);
  expect(externalLeadsElsewhere(before, connection({ ...details, port: '1', max_open_connections: 2 }))).toBe(false);
  expect(externalLeadsElsewhere(before, connection({ ...details, endpoint: 'b' }))).toBe(true);
  expect(externalLeadsElsewhere(before, connection({ ...details, proxy: 'b' }))).toBe(true);
  expect(externalLeadsElsewhere(before, connection(details, 'another'))).toBe(true);
});
