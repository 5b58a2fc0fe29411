import { connectionCaution, connectionCautions } from './connection-caution.ts';
import type { DatabaseSettings } from './remote-settings.ts';

const postgresql = (connectionUrl: string): DatabaseSettings => ({
  kind: 'postgresql',
  settings: {
    connectionUrl,
    table: 't',
    lockTable: 'l',
    parallelMax: 1,
    idleMax: 1,
    connectRetries: 0,
    createsTables: true,
  },
});
const etcd = (...addresses: readonly string[]): DatabaseSettings => ({
  kind: 'etcd',
  settings: { addresses, path: '/coffer/', requestMsMax: 1000 },
});

const consul = (url: string, rejectUnauthorized = true): DatabaseSettings => ({
  kind: 'consul',
  settings: { url, token: 'canary', path: 'coffer/', requestMsMax: 1000, tls: () => ({ rejectUnauthorized }) },
});
const dynamodb = (endpoint: string): DatabaseSettings => ({
  kind: 'dynamodb',
  settings: { endpoint, table: 'coffer', region: 'us-east-1', secretKey: 'canary', requestMsMax: 1000 },
});

it.each([
  [consul('http://consul.example:8500'), 'Consul has no TLS'],
  [consul('https://consul.example:8500', false), "Consul's certificate is not verified"],
  [dynamodb('http://dynamodb.example'), 'DynamoDB has no TLS'],
  [postgresql('postgres://u:canary@db.example/x?sslmode=disable'), 'has no TLS'],
  [postgresql('postgres://u:canary@db.example/x?sslmode=no-verify'), 'not verified (sslmode=no-verify)'],
  [
    postgresql('postgres://u:canary@db.example/x?sslmode=require&uselibpqcompat=true'),
    'not verified (sslmode=require)',
  ],
  [etcd('https://a:1', 'http://b:1'), 'etcd has no TLS'],
])('warns of a connection that others can change: %j', (database, caution) => {
  const said = connectionCaution(database, {});
  expect(said).toContain(caution);
  expect(said).not.toContain('canary');
});

it.each([
  [postgresql('postgres://u@db.example/x?sslmode=verify-full')],
  [postgresql('postgres://u@db.example/x?sslmode=require')],
  [postgresql('postgres://u@127.0.0.1:1/x')],
  [postgresql('postgres://u@[::1]:1/x')],
  [postgresql('postgres://u@localhost/x')],
  [postgresql('postgres://u@/x?host=/var/run/postgresql')],
  [postgresql('postgres://%2Fvar%2Frun/x')],
  [etcd('https://a:1', 'http://127.0.0.1:1')],
  [consul('https://consul.example:8500')],
  [consul('http://127.0.0.1:8500')],
  [dynamodb('https://dynamodb.example')],
])('is silent about one that is safe: %j', (database) => {
  expect(connectionCaution(database, {})).toBeUndefined();
});

it('knows that the environment may ask for TLS', () => {
  expect(connectionCaution(postgresql('postgres://u@db.example/x'), { PGSSLMODE: 'verify-full' })).toBeUndefined();
  expect(connectionCaution(postgresql('postgres://u@db.example/x'), { PGSSLMODE: 'no-verify' })).toContain(
    'not verified',
  );
});

it('warns of parameters without effect, and rejects a connection string that is no URL', () => {
  const cautionsOf = (url: string): readonly string[] =>
    connectionCautions({ kind: 'remote', data: postgresql(url), lock: undefined }, {});
  expect(cautionsOf('postgres://u@db.example/x?sslrootcert=system&search_path=canary')).toEqual([
    'connection_url: search_path has no effect; session settings go into options',
  ]);
  expect(() => cautionsOf('host=db password=canary')).toThrow(/^connection_url: NAME=VALUE: not supported/);
});
