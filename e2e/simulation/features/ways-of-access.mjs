/**
 * The ways to grant access and to withdraw it. Each grant has objects of its own, so no withdrawal affects another.
 *
 * @typedef {import('../tenant.mjs').Tenant} Tenant
 * @typedef {object} Access
 * @property {(tenant: Tenant, name: string) => Promise<object>} grant returns the handle
 * @property {(tenant: Tenant, handle: object, name: string) => Promise<unknown>} withdraw
 * @property {(tenant: Tenant, handle: object, name: string) => Promise<boolean>} works
 * @property {boolean} [comesBack] a restore undoes its withdrawal, as the manual says
 * @property {boolean} [isRootOnly] only in the root namespace
 */
import { describeResponse } from '../client.mjs';
import { ensure } from '../violation.mjs';
import { pathOf } from './mounts.mjs';
import { hashOf } from './password-hash.mjs';
import { scepChallenge } from './scep.mjs';

/** A token is valid if it can read this secret. */
export const PROBE = 'probe/secret';
export const READER = `path "${PROBE}" { capabilities = ["read"] }`;
/** Logins of the checks get batch tokens, so that a check writes little. */
export const LOGIN = { token_policies: ['probe'], token_type: 'batch' };

const [FIRST_HASH, SECOND_HASH] = ['first', 'second'].map(hashOf);
const CREATOR = { policies: ['probe', 'parent'] };

const handleOf = ({ auth }) => ({ token: auth.client_token, accessor: auth.accessor, entity: auth.entity_id });

/** @param {Tenant} tenant @returns {Promise<{token: string, accessor: string, entity: string}>} */
async function createToken(tenant, fields = {}, { path = 'create', ...options } = {}) {
  return handleOf(await tenant.write(`auth/token/${path}`, { policies: ['probe'], ...fields }, options));
}

/** @param {Tenant} tenant */
const tokenWorks = (tenant, { token }) => tenant.accepts('GET', PROBE, undefined, token);

const token = (grant, withdraw) => ({ grant, withdraw, works: tokenWorks });
const tokenWith = (fields) => (tenant) => createToken(tenant, fields);
const revoke = (tenant, { token }) => tenant.once('POST', 'auth/token/revoke', { token });
const revokeParent = (tenant, { parent }) => revoke(tenant, parent);
const deleting = (prefix) => (tenant, _, name) => tenant.once('DELETE', `${prefix}/${name}`);
const updating = (prefix, body) => (tenant, _, name) => tenant.write(`${prefix}/${name}`, body);

const childToken = (type) => async (tenant) => {
  const parent = await createToken(tenant, CREATOR);
  return { ...(await createToken(tenant, { type }, { token: parent.token })), parent };
};

async function policyToken(tenant, name) {
  await tenant.write(`sys/policies/acl/${name}`, { policy: READER });
  return createToken(tenant, { policies: [name] });
}

async function entityToken(tenant, name, policies = ['default']) {
  const handle = await createToken(tenant, { entity_alias: name, policies: ['default'] }, { path: 'create/entity' });
  await tenant.write(`identity/entity/id/${handle.entity}`, { name, policies });
  return handle;
}

const readerEntity = (tenant, name) => entityToken(tenant, name, ['probe']);

async function groupToken(tenant, name) {
  const handle = await entityToken(tenant, name);
  await tenant.write(`identity/group/name/${name}`, { policies: ['probe'], member_entity_ids: [handle.entity] });
  return handle;
}

async function roleToken(tenant, name) {
  await tenant.write(`auth/token/roles/${name}`, { orphan: true });
  return createToken(tenant, {}, { path: `create/${name}` });
}

async function authMountToken(tenant, name) {
  await tenant.once('POST', `sys/auth/${name}`, { type: 'userpass' });
  await tenant.write(`auth/${name}/users/user`, { password_hash: FIRST_HASH, token_policies: ['probe'] });
  return handleOf(await tenant.write(`auth/${name}/login/user`, { password: 'first' }, { token: '' }));
}

const user = (withdraw) => ({
  async grant(tenant, name) {
    await tenant.write(`auth/guests/users/${name}`, { ...LOGIN, password_hash: FIRST_HASH });
    return { password: 'first' };
  },
  withdraw,
  works: (tenant, handle, name) => tenant.accepts('POST', `auth/guests/login/${name}`, handle),
});

const secretId = (withdraw) => ({
  async grant(tenant, name) {
    await tenant.write(`auth/approle/role/${name}`, { ...LOGIN, role_id: name });
    return (await tenant.write(`auth/approle/role/${name}/secret-id`)).data;
  },
  withdraw,
  works: (tenant, { secret_id }, name) => tenant.accepts('POST', 'auth/approle/login', { role_id: name, secret_id }),
});

/** Few runs need it, and it generates an RSA key. @param {import('../world/world.mjs').World} world */
async function startKms(world) {
  const { GoogleSigning } = await import('../../../libs/testing/dist/clouds/index.js');
  const kms = await new GoogleSigning().open();
  kms.nowMs = world.clock.nowMs;
  world.resources.defer(() => kms.close());
  return kms;
}

/** @param {Access} access */
const comingBack = (access) => ({ ...access, comesBack: true });

/** @type {Record<string, Access>} */
export const ACCESS = {
  'revoke-token': token(tokenWith({}), revoke),
  'revoke-root-token': { ...token(tokenWith({ policies: ['root'] }), revoke), isRootOnly: true },
  'revoke-batch-token': token(tokenWith({ type: 'batch', no_parent: true }), (tenant, { token }) =>
    tenant.once('POST', 'auth/token/revoke', { token, batch: true }),
  ),
  'revoke-accessor': token(tokenWith({ period: '24h' }), (tenant, { accessor }) =>
    tenant.once('POST', 'auth/token/revoke-accessor', { accessor }),
  ),
  'revoke-self': token(tokenWith({ no_parent: true }), (tenant, { token }) =>
    tenant.once('POST', 'auth/token/revoke-self', {}, { token }),
  ),
  'revoke-orphan': token(tokenWith({ num_uses: 100_000 }), (tenant, { token }) =>
    tenant.once('POST', 'auth/token/revoke-orphan', { token }),
  ),
  'revoke-parent': token(childToken('service'), revokeParent),
  'revoke-batch-parent': token(childToken('batch'), revokeParent),
  'revoke-token-prefix': token(roleToken, updating('sys/leases/revoke-prefix/auth/token/create', { sync: true })),
  'revoke-wrapping-token': {
    async grant(tenant) {
      const headers = { 'X-Vault-Namespace': tenant.namespace, 'X-Vault-Wrap-TTL': '24h' };
      return (await tenant.must('GET', PROBE, undefined, { headers })).wrap_info;
    },
    withdraw: revoke,
    works: (tenant, { token }) => tenant.accepts('POST', 'sys/wrapping/lookup', { token }),
  },
  'delete-cubbyhole-secret': {
    comesBack: true,
    async grant(tenant, name) {
      const handle = await createToken(tenant, { policies: ['default'] });
      await tenant.write(`cubbyhole/${name}`, { color: 'green' }, { token: handle.token });
      return handle;
    },
    withdraw: (tenant, { token }, name) => tenant.once('DELETE', `cubbyhole/${name}`, undefined, { token }),
    works: async (tenant, { token }, name) =>
      (await tenant.request('GET', `cubbyhole/${name}`, undefined, { token })).status === 200,
  },
  'withdraw-held-request': {
    async grant(tenant, name) {
      const policy = READER.replace(']', '] control_group = { factor "f" { identity { group_names = ["leads"] } } }');
      await tenant.write(`sys/policies/acl/${name}`, { policy });
      const { token: requester } = await entityToken(tenant, name, [name]);
      const headers = { 'X-Vault-Namespace': tenant.namespace, 'X-Coffer-Approval': 'request' };
      return { ...(await tenant.must('GET', PROBE, undefined, { token: requester, headers })).wrap_info, requester };
    },
    withdraw: (tenant, { accessor, requester }, reason) =>
      tenant.once('POST', 'sys/control-group/reject', { accessor, reason }, { token: requester }),
    async works(tenant, { token, accessor, requester }) {
      const isHeld = await tenant.accepts('POST', 'sys/wrapping/lookup', { token });
      const review = await tenant.request('POST', 'sys/control-group/review', { accessor }, { token: requester });
      ensure((review.body.data?.status === 'pending') === isHeld, 'verdict', 'review', describeResponse(review));
      return isHeld;
    },
  },
  'delete-policy': comingBack(token(policyToken, deleting('sys/policies/acl'))),
  'narrow-policy': comingBack(
    token(policyToken, updating('sys/policies/acl', { policy: READER.replace('"read"', '"deny"') })),
  ),
  'require-mfa': comingBack(
    token(policyToken, async (tenant, _, name) => {
      await tenant.write(`sys/mfa/method/totp/${name}`, { issuer: 'Coffer' });
      await tenant.write(`sys/policies/acl/${name}`, { policy: READER.replace(']', `] mfa_methods = ["${name}"]`) });
    }),
  ),
  'roll-back-policy': {
    comesBack: true,
    ...token(
      async (tenant, name) => {
        await tenant.write(`sys/policies/acl/${name}`, { policy: READER.replace('"read"', '"deny"') });
        return policyToken(tenant, name);
      },
      updating('sys/policies/rollback/acl', { revision: 1 }),
    ),
  },
  'disable-entity': token(readerEntity, updating('identity/entity/name', { disabled: true })),
  'delete-entity': comingBack(token(readerEntity, deleting('identity/entity/name'))),
  'leave-group': comingBack(token(groupToken, updating('identity/group/name', { member_entity_ids: [] }))),
  'delete-group': comingBack(token(groupToken, deleting('identity/group/name'))),
  'leave-child-group': {
    comesBack: true,
    async grant(tenant, name) {
      const handle = await groupToken(tenant, name);
      const { id } = await tenant.read(`identity/group/name/${name}`);
      await tenant.once('POST', `sys/namespaces/${name}`);
      await tenant.write(`${name}/identity/group/name/${name}`, { policies: ['default'], member_group_ids: [id] });
      return handle;
    },
    withdraw: (tenant, _, name) => tenant.write(`${name}/identity/group/name/${name}`, { member_group_ids: [] }),
    works: async (tenant, { token }, name) =>
      (await tenant.request('GET', `${name}/sys/internal/ui/resultant-acl`, undefined, { token })).status === 200,
  },
  'disable-auth-method': token(authMountToken, deleting('sys/auth')),
  'delete-namespace': {
    async grant(tenant, name) {
      await tenant.once('POST', `sys/namespaces/${name}`);
      return handleOf(await tenant.write(`${name}/auth/token/create`, { policies: ['default'] }));
    },
    withdraw: deleting('sys/namespaces'),
    works: async (tenant, { token }, name) =>
      (await tenant.request('GET', `${name}/auth/token/lookup-self`, undefined, { token })).status === 200,
  },
  'delete-user': comingBack(user(deleting('auth/guests/users'))),
  'change-password': comingBack(user(updating('auth/guests/users', { password_hash: SECOND_HASH }))),
  'destroy-secret-id': secretId((tenant, { secret_id }, name) =>
    tenant.once('POST', `auth/approle/role/${name}/secret-id/destroy`, { secret_id }),
  ),
  'destroy-secret-id-accessor': secretId((tenant, { secret_id_accessor }, name) =>
    tenant.once('POST', `auth/approle/role/${name}/secret-id-accessor/destroy`, { secret_id_accessor }),
  ),
  'delete-role': secretId(deleting('auth/approle/role')),
  'revoke-certificate': {
    async grant(tenant, name) {
      const { data } = await tenant.write(`${pathOf(tenant, 'pki')}/issue/web`, { common_name: name });
      return { serial_number: data.serial_number };
    },
    withdraw: (tenant, handle) => tenant.write(`${pathOf(tenant, 'pki')}/revoke`, handle),
    works: async (tenant, { serial_number }) =>
      (await tenant.read(`${pathOf(tenant, 'pki')}/cert/${serial_number}`)).revocation_time === 0,
  },
  'delete-scep-challenge': comingBack(scepChallenge),
  'restrict-managed-key': {
    comesBack: true,
    async grant(tenant, name) {
      const kms = (tenant.world.kms ??= await startKms(tenant.world));
      await tenant.write(`sys/managed-keys/gcpckms/${name}`, { ...kms.settings('key'), any_mount: true });
      await tenant.once('POST', `sys/mounts/${name}`, { type: 'transit' });
      await tenant.write(`${name}/keys/key`, { type: 'managed_key', managed_key_name: name });
      return {};
    },
    withdraw: updating('sys/managed-keys/gcpckms', { any_mount: false }),
    async works(tenant, _handle, name) {
      const { body } = await tenant.request('POST', `${name}/sign/key`);
      if (/allowed_managed_keys/.test(body.errors)) return false;
      // `write` reports any other failure.
      return Boolean((body.data ?? (await tenant.write(`${name}/sign/key`)).data).signature);
    },
  },
};
