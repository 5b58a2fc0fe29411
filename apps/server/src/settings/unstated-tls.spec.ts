import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadSettings } from './load-settings.ts';

const folder = mkdtempSync(join(tmpdir(), 'coffer-unstated-tls-'));
afterAll(() => rmSync(folder, { recursive: true }));

function load(stanzas: string, env: Readonly<Record<string, string>>): void {
  const path = join(folder, 'server.hcl');
  writeFileSync(path, `${stanzas}\napi_addr = "http://127.0.0.1:8200"\nlistener "tcp" { tls_disable = true }`);
  loadSettings({ configPaths: [path] }, env);
}

const postgresql = (place: string): string => `storage "postgresql" { connection_url = "postgres://u:pw@${place}" }`;
const consul = (lines: string): string => `storage "consul" {\n${lines}\n}`;
const REMOTE = 'address = "consul.test:8500"';

it.each([
  [postgresql('db.test/x'), {}, 'sslmode=verify-full'],
  [postgresql('db.test:5432/x?sslmode='), {}, 'sslmode=disable'],
  [postgresql('localhost/x?host=db.test'), {}, 'sslmode'],
  [postgresql('/x'), { PGHOST: 'db.test' }, 'sslmode'],
  [postgresql('localhost/x'), { COFFER_PG_CONNECTION_URL: 'postgres://db.test/x' }, 'sslmode'],
  [consul(`${REMOTE}\ntoken = "t"`), {}, 'scheme = "https"'],
  [consul(''), { CONSUL_HTTP_ADDR: 'consul.test:8500', CONSUL_HTTP_TOKEN: 't' }, 'scheme'],
  [`${postgresql('localhost/x')}\nha_storage "consul" {\n${REMOTE}\ntoken = "t"\n}`, {}, 'scheme'],
  [`storage "inmem" {}\nservice_registration "consul" {\n${REMOTE}\ntoken = "t"\n}`, {}, 'scheme'],
])('rejects plaintext that nobody stated, before it connects: %s %j', (stanzas, env, wayOut) => {
  expect(() => load(stanzas, env)).toThrow(wayOut);
});

it.each([
  [postgresql('db.test/x?sslmode=disable'), {}],
  [postgresql('db.test/x?sslrootcert=system'), {}],
  [postgresql('db.test/x?channel_binding=require'), {}],
  [postgresql('db.test/x'), { PGSSLMODE: 'verify-full' }],
  [postgresql('[::1]:5432/x'), {}],
  [postgresql('%2Frun%2Fpostgresql/x'), {}],
  [postgresql('/x?host=/run/postgresql'), {}],
  [consul(REMOTE), {}],
  [consul('token = "t"'), {}],
  [consul(`${REMOTE}\ntoken = "t"\nscheme = "http"`), {}],
  [consul(`${REMOTE}\ntoken = "t"`), { CONSUL_HTTP_SSL: 'false' }],
  [consul('address = "http://consul.test:8500"\ntoken = "t"'), {}],
])('accepts a stated mode, a local server, or no token: %s %j', (stanzas, env) => {
  expect(() => load(stanzas, env)).not.toThrow();
});
