/** The evaluation of Vault's audit log names each request of a set-up script that then stops on Coffer. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { run } from './cut-over/vault-node.mjs';
import { skipWithout, startVault, vault } from './programs.mjs';

const PUBLIC_KEY = generateKeyPairSync('ed25519').publicKey.export({ format: 'pem', type: 'spki' });
const MYSQL = {
  plugin_name: 'mysql-database-plugin',
  connection_url: '{{username}}:{{password}}@tcp(db:3306)/',
  username: 'root',
  password: 'canary',
  verify_connection: false,
};
const PLAIN_KEYS = ['plugin_name', 'connection_url', 'db_name', 'username', 'issuing_certificates'];

/** Both servers take these. Vault logs the deciding values of the mounts `plain-…` as they are. */
const setUp = (port) => [
  ...['approle', 'jwt', 'userpass'].map((type) => [`sys/auth/${type}`, { type }]),
  ...['database', 'pki'].flatMap((type) => [
    [`sys/mounts/${type}`, { type }],
    [`sys/mounts/plain-${type}`, { type, config: { audit_non_hmac_request_keys: PLAIN_KEYS } }],
  ]),
  ...['database', 'plain-database'].map((mount) => [
    `${mount}/config/shop`,
    {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgres://{{username}}:{{password}}@127.0.0.1:${port}/postgres?sslmode=disable`,
      username: mount.replace('-', '_'),
      password: 'canary',
      allowed_roles: '*',
    },
  ]),
  [
    'auth/jwt/config',
    { bound_issuer: 'https://token.actions.githubusercontent.com', jwt_validation_pubkeys: PUBLIC_KEY },
  ],
  // As Terraform: it begins with a child token, and sends zero values for omitted settings.
  ['auth/token/create', { entity_alias: '', num_uses: 3 }],
  ['auth/token/create', { entity_alias: '', num_uses: 0 }],
  ['auth/token/roles/terraform', { token_period: 3600, ttl: 0, bound_teams: '' }],
];

const JWT_ROLE = { role_type: 'jwt', user_claim: 'actor', bound_audiences: 'https://github.com/acme' };
const STATIC_ROLE = { db_name: 'shop', rotation_period: '24h' };
const URLS = { issuing_certificates: 'ca.example.com:8200/v1/pki/ca' };

/** Only Vault takes these. The kinds of their findings: before Coffer has the mounts, and afterwards. */
const STOPS = [
  ['auth/approle/role/a', { token_max_tll: '1h' }, 'rejected', 'rejected', /token_max_ttl/],
  ['auth/approle/role/b', { secretid_ttl: '1h' }, 'rejected', 'rejected', /secret_id_ttl/],
  ['auth/approle/role/c', { token_max_tll: 3 }, 'rejected', 'rejected', /token_max_ttl/],
  ['auth/token/roles/a', { ttl: '1h' }, 'rejected', 'rejected', /token_ttl/],
  ['auth/token/roles/b', { max_ttl: 3600 }, 'rejected', 'rejected', /token_max_ttl/],
  ['auth/userpass/users/ann', { password: 'canary', token_policy: 'a' }, 'rejected', 'rejected', /token_policies/],
  ['auth/jwt/role/ci', JWT_ROLE, 'unknown', 'rejected', /GitHub Actions/],
  ['database/config/mysql', MYSQL, 'unknown', 'unknown', /TLS.*hides plugin_name, connection_url/],
  ['plain-database/config/mysql', MYSQL, 'rejected', 'rejected', /no TLS mode.*database_hosts_without_tls/],
  ['database/static-roles/own', { ...STATIC_ROLE, username: 'database' }, 'unknown', 'unknown', /own user/],
  [
    'plain-database/static-roles/own',
    { ...STATIC_ROLE, username: 'plain_database' },
    'unknown',
    'rejected',
    /rotate-root/,
  ],
  ['pki/config/urls', URLS, 'unknown', 'unknown', /scheme/],
  ['plain-pki/config/urls', URLS, 'rejected', 'rejected', /scheme is missing/],
];

describe("the evaluation of a set-up script's audit log", { skip: skipWithout(vault) }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-stops-'));
  const log = join(folder, 'audit.log');
  let source, target, postgresql;

  async function assertFindings(column) {
    const args = ['operator', 'import', 'verify', '-format=json', `-audit-log=${log}`];
    const { status, stdout, output } = await run(coffer, target, args);
    assert.equal(status, 3, output);
    assert.doesNotMatch(output, /canary|hmac-sha256/);
    const { findings } = JSON.parse(stdout).audit_logs[0].parameters;
    const expected = [
      ...STOPS.map((stop) => `update ${stop[0]} ${stop[column]}`),
      'delete auth/approle/role/a unknown',
      // The log does not show that this connection states a mode.
      'update database/config/shop unknown',
    ];
    assert.deepEqual(
      findings.map(({ operation, path, kind }) => `${operation} ${path} ${kind}`).sort(),
      expected.sort(),
    );
    for (const [path, , , , remedy] of STOPS) {
      const { reason, count, clients } = findings.find((one) => one.operation === 'update' && one.path === path);
      assert.match(reason, remedy);
      assert.deepEqual([count, clients], [1, ['token from 127.0.0.1']]);
    }
  }

  before(async () => {
    [source, target, postgresql] = await Promise.all([startVault(), startDevServer(), runPostgresqlWithPasswords()]);
    [source, target] = [source, target].map((server) => ({ ...server, token: 'root' }));
    for (const user of ['database', 'plain_database'])
      postgresql.run(`CREATE ROLE "${user}" SUPERUSER LOGIN PASSWORD 'canary'`);
    await must(source, 'POST', 'sys/audit/file', { type: 'file', options: { file_path: log } });
    for (const [path, body] of [...setUp(postgresql.port), ...STOPS]) await must(source, 'POST', path, body);
    await must(source, 'DELETE', 'auth/approle/role/a');
    // Vault's static roles have locked their connections out.
    for (const user of ['database', 'plain_database']) postgresql.run(`ALTER ROLE "${user}" PASSWORD 'canary'`);
  });

  after(async () => {
    await Promise.all([source?.stop(), target?.stop(), postgresql?.program.remove()]);
    rmSync(folder, { recursive: true, force: true });
  });

  it('names each stop, although the mounts exist only in the log', () => assertFindings(2));

  it('decides more of them once Coffer has the mounts', async () => {
    for (const [path, body] of setUp(postgresql.port)) await must(target, 'POST', path, body);
    await assertFindings(3);
  });

  it('is right: Coffer rejects each of them', async () => {
    for (const [path, body] of STOPS) {
      const { status } = await call(target.url, 'POST', path, { token: target.token, body });
      assert.equal(status, 400, path);
    }
  });
});
