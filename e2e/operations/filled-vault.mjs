/** The storage of a Vault with something of each kind that comes along, in the forms of its own program. */
import { createHash, createHmac, generateKeyPairSync } from 'node:crypto';
import bcrypt from 'bcrypt';
import {
  OldServer,
  gzipped,
  message,
  snappy,
  timeMessage,
} from '../../libs/clients/import/dist/source/old-server.fixture.js';
import { putDatabase, putLoginSettings, putPki, putSsh, putTotp, putTransit } from './filled-engines.mjs';

const HOUR_NS = 3_600_000_000_000;
export const MADE = Date.parse('2020-02-03T04:05:06Z');
export const TOKEN = `hvs.${'Old'.repeat(8)}`;
export const ENTITY = '11111111-2222-4333-8444-555555555555';
const GROUP = '21111111-2222-4333-8444-555555555555';

export const FACTOR = '31111111-2222-4333-8444-555555555555';
const DUO = '41111111-2222-4333-8444-555555555555';
/** The settings of a method, and of the keys that users got by it: period, digits, skew, length, and tries of a code. */
const TOTP = message({ 1: 'Old', 2: 30, 4: 6, 5: 1, 6: 20, 8: 5 });

export const LEASE = 'database/creds/app/x';

const hmac = (key, text) => createHmac('sha256', key).update(text).digest('hex');
const hoursFromNow = (hours) => new Date(Date.now() + hours * 3_600_000).toISOString();

/** As clients hold it since Vault 1.10. */
export const envelopeOf = (token) =>
  `hvs.${Buffer.from(message({ 1: 1, 2: Buffer.alloc(32, 7), 3: message({ 1: token }) })).toString('base64url')}`;

const accessorOf = (table, path) => `${table === 'auth' ? 'auth_' : ''}${path.replace('/', '')}_0ld0ld0`;

const mount = (table, path, type, options = null) => ({
  table,
  path,
  type,
  description: `the old ${type}`,
  uuid: `uuid-${path}`.replace('/', ''),
  backend_aware_uuid: 'own',
  accessor: accessorOf(table, path),
  config: { default_lease_ttl: HOUR_NS, token_type: 0 },
  options,
  local: false,
  seal_wrap: false,
});

const packed = (id, item) => message({ 2: message({ 1: id, 2: message({ 1: 'type', 2: item }) }) });

const GUEST_GROUP = '77777777-7777-4777-8777-777777777777.abc123';

/** A namespace with a store, which lies in a place of its own. */
function putNamespace(server) {
  const base = 'namespaces/uuid-ns';
  const store = mount('mounts', 'own/', 'kv');
  const identity = mount('mounts', 'identity/', 'ns_identity');
  const ssh = mount('mounts', 'otp/', 'ssh');
  const group = message({ 1: GUEST_GROUP, 2: 'everybody', 3: 'guest', 12: 'internal', 13: 'abc123' });
  server
    .put('core/namespaces/uuid-ns', { id: 'abc123', uuid: 'uuid-ns', path: 'guests/', custom_metadata: { a: 'b' } })
    .put(`${base}/core/mounts/${store.uuid}`, store)
    .put(`${base}/logical/${store.uuid}/app`, { guest: true })
    .put(`${base}/core/mounts/${identity.uuid}`, identity)
    .put(`${base}/logical/${identity.uuid}/packer/group/buckets/1`, snappy(packed(GUEST_GROUP, group)))
    .put(`${base}/sys/policy/guest`, { Raw: 'path "own/*" { capabilities = ["read"] }' })
    .put(`${base}/core/mounts/${ssh.uuid}`, ssh)
    .put(`${base}/sys/expire/id/otp/creds/app/x.abc123`, {})
    .put(`${base}/sys/expire/id/own/app/x.abc123`, {})
    .put(`${base}/sys/token/id/h9`, {});
}

function putTables(server) {
  const mounts = [
    mount('mounts', 'sys/', 'system'),
    mount('mounts', 'identity/', 'identity'),
    mount('mounts', 'first/', 'kv'),
    mount('mounts', 'team/', 'kv', { version: '2' }),
    ...['transit', 'ssh', 'totp', 'database', 'pki'].map((type) => mount('mounts', `${type}/`, type)),
    mount('mounts', 'strange/', 'made-at-home'),
    mount('mounts', 'mq/', 'consul'),
  ];
  server.put('core/mounts', gzipped({ type: 'mounts', entries: mounts }));
  const settings = ['jwt', 'kubernetes', 'ldap', 'cert'].map((type) => mount('auth', `${type}/`, type));
  for (const one of [mount('auth', 'users/', 'userpass'), mount('auth', 'apps/', 'approle'), ...settings])
    server.put(`core/auth/${one.uuid}`, one);
}

function putSecrets(server) {
  server.put('logical/uuid-first/folder/app', Buffer.from('{"id":12345678901234567890,"user":"ann"}'));
  const base = 'logical/uuid-team/own';
  const version = (number, data) => {
    const hash = createHash('sha256').update(`saltdeep/app|${number}`).digest('hex');
    server.put(`${base}/versions/${hash.slice(0, 3)}/${hash.slice(3)}`, message({ 1: JSON.stringify(data) }));
  };
  version(2, { a: 'two' });
  version(4, { a: 'four' });
  const versions = [
    message({ 1: 2, 2: message({ 1: timeMessage(MADE), 2: timeMessage(MADE + 1000) }) }),
    message({ 1: 3, 2: message({ 1: timeMessage(MADE), 3: true }) }),
    message({ 1: 4, 2: message({ 1: timeMessage(MADE + 2000) }) }),
  ];
  const owner = message({ 1: 'owner', 2: 'ann' });
  server
    .put(`${base}/salt`, Buffer.from('salt'))
    .put(`${base}/config`, message({ 1: 7 }))
    .put(`${base}/policy/metadata`, {})
    .put(
      `${base}/metadata/hidden`,
      message({ 1: 'deep/app', 2: versions, 3: 4, 4: 2, 5: timeMessage(MADE), 10: owner }),
    );
}

function putLogins(server) {
  const tokens = { token_policies: ['app'], token_ttl: HOUR_NS, token_type: 0 };
  server.put('auth/uuid-users/user/ann', {
    ...tokens,
    PasswordHash: Buffer.from(bcrypt.hashSync('old password', 4)).toString('base64'),
  });
  server
    .put('auth/uuid-apps/role/web', {
      ...tokens,
      role_id: 'old-role-id',
      hmac_key: 'old hmac key',
      bind_secret_id: true,
      secret_id_prefix: 'secret_id/',
    })
    .put(`auth/uuid-apps/secret_id/${hmac('old hmac key', 'web')}/${hmac('old hmac key', 'old secret id')}`, {
      secret_id_accessor: 'old-accessor',
      secret_id_num_uses: 2,
      secret_id_ttl: 0,
      creation_time: new Date(MADE).toISOString(),
      expiration_time: '0001-01-01T00:00:00Z',
      last_updated_time: new Date(MADE).toISOString(),
    })
    .put('auth/uuid-apps/salt', Buffer.from('salt'));
}

function putIdentity(server) {
  const alias = message({ 4: 'auth_users_0ld0ld0', 7: 'ann', 12: message({ 1: 'team', 2: 'a' }) });
  const entity = message({
    1: alias,
    2: ENTITY,
    3: 'Ann',
    4: message({ 1: 'floor', 2: '3' }),
    5: timeMessage(MADE),
    8: 'own',
    10: message({ 1: FACTOR, 2: message({ 1: 'phone', 2: TOTP }) }),
  });
  const group = message({ 1: GROUP, 2: 'everybody', 3: 'shared', 4: GUEST_GROUP, 5: ENTITY, 12: 'internal' });
  server
    .put('logical/uuid-identity/packer/buckets/1', snappy(packed(ENTITY, entity)))
    .put('logical/uuid-identity/packer/group/buckets/1', snappy(packed(GROUP, group)));
}

function putSecondFactors(server) {
  const rule = message({ 1: 'pods', 2: 'root', 3: FACTOR, 4: accessorOf('auth', 'kubernetes/') });
  server
    .put(`sys/login-mfa/method/${FACTOR}`, message({ 1: 'totp', 2: 'phone', 3: FACTOR, 6: TOTP }))
    .put(`sys/login-mfa/method/${DUO}`, message({ 1: 'duo', 3: DUO, 8: message({ 1: 'a', 2: 'b', 3: '127.0.0.1:1' }) }))
    .put('sys/login-mfa/enforcement/1', rule)
    .put(`sys/mfa/totpkeys/${FACTOR}/${ENTITY}`, { key: 'GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ' });
}

/** What signs tokens for applications, and logs users in to them. */
function putOpenId(server) {
  const [signs, next] = ['old-key', 'next-key'].map((kid) => {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    return { ...privateKey.export({ format: 'jwk' }), kid, alg: 'ES256', use: 'sig' };
  });
  const named = {
    signing_algorithm: 'ES256',
    verification_ttl: HOUR_NS,
    rotation_period: HOUR_NS,
    key_ring: [
      { key_id: 'former-key', expire_at: hoursFromNow(1) },
      { key_id: 'old-key', expire_at: '0001-01-01T00:00:00Z' },
    ],
    signing_key: signs,
    next_signing_key: next,
    next_rotation: hoursFromNow(1),
    allowed_client_ids: ['*'],
  };
  const former = { ...signs, kid: 'former-key', d: undefined };
  const web = {
    redirect_uris: ['https://web.example/callback'],
    assignments: ['team'],
    key: 'main',
    id_token_ttl: HOUR_NS,
    access_token_ttl: HOUR_NS,
    type: 0,
    client_id: 'old-client',
    client_secret: 'old client secret',
  };
  const base = 'logical/uuid-identity/oidc';
  server
    .put(`${base}_tokens/config/`, { issuer: 'https://old.example' })
    .put(`${base}_tokens/named_keys/main`, named)
    .put(`${base}_tokens/public_keys/former-key`, former)
    .put(`${base}_tokens/public_keys/forgotten-key`, former)
    .put(`${base}_tokens/roles/job`, { token_ttl: HOUR_NS, key: 'main', template: '', client_id: 'old-audience' })
    .put(`${base}_provider/assignment/team`, { entity_ids: [ENTITY], group_ids: [] })
    .put(`${base}_provider/client/web`, web)
    .put(`${base}_provider/scope/floor`, { template: '{"floor": "3"}', description: 'where' })
    .put(`${base}_provider/provider/staff`, { issuer: '', allowed_client_ids: ['*'], scopes_supported: ['floor'] })
    .put(`${base}_provider/provider/default`, { issuer: '', allowed_client_ids: ['*'], scopes_supported: [] });
}

/** A user of a database, whom the token of another program has. */
function putLease(server) {
  const user = { secret_type: 'creds', username: 'v-old', role: 'app', db_name: 'shop', revocation_statements: null };
  server.put(`sys/expire/id/${LEASE}`, {
    lease_id: LEASE,
    client_token: 's.child',
    data: { username: 'v-old', password: 'p' },
    secret: { lease: HOUR_NS, max_ttl: 2 * HOUR_NS, renewable: true, internal_data: user },
    issue_time: hoursFromNow(-1),
    expire_time: hoursFromNow(1),
    last_renewal_time: '0001-01-01T00:00:00Z',
  });
}

function putTokens(server) {
  const token = (salted, id, more = {}) => {
    server
      .put(`sys/token/id/${salted}`, {
        id,
        accessor: `accessor-${salted}`,
        parent: '',
        policies: ['app', 'default'],
        inline_policy: '',
        path: 'auth/token/create',
        meta: null,
        display_name: 'token',
        num_uses: 0,
        creation_time: MADE / 1000,
        ttl: HOUR_NS,
        entity_id: ENTITY,
        ...more,
      })
      .put(`sys/expire/id/auth/token/create/${salted}`, {
        expire_time: hoursFromNow(1),
        last_renewal_time: '0001-01-01T00:00:00Z',
        auth: { renewable: true },
      });
  };
  token('h1', TOKEN);
  token('h2', 's.child', { parent: TOKEN });
  token('h3', 's.wrapping', { policies: ['response-wrapping'] });
  server.put('sys/expire/id/ssh/creds/people/x', { lease_id: 'ssh/creds/people/x' });
  putLease(server);
}

/** @returns {Promise<{server: OldServer, ssh: string, certificates: {good: string, revoked: string}}>} */
export async function filledVault() {
  const server = new OldServer();
  putTransit(server, 'logical/uuid-transit');
  putTotp(server, 'logical/uuid-totp');
  putDatabase(server, 'logical/uuid-database');
  const ssh = putSsh(server, 'logical/uuid-ssh');
  const certificates = await putPki(server, 'logical/uuid-pki');
  await putLoginSettings(server);
  putTables(server);
  putSecrets(server);
  putLogins(server);
  putIdentity(server);
  putOpenId(server);
  putSecondFactors(server);
  putTokens(server);
  putNamespace(server);
  const rule = 'path "first/{{identity.entity.aliases.auth_users_0ld0ld0.metadata.none}}*" { capabilities = ["read"] }';
  server
    .put('sys/policy/app', { Raw: 'path "first/*" { capabilities = ["read"] }' })
    .put('sys/policy/named', { Raw: rule })
    .put('sys/password_policy/short', { policy: 'length = 8\nrule "charset" { charset = "ab" }' })
    .put('sys/counters/requests', {})
    .put('logical/uuid-mq/future/feature', {})
    .put('logical/uuid-strange/thing', {});
  return { server, ssh, certificates };
}
