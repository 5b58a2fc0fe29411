import { generateKeyPairSync, sign } from 'node:crypto';
import { jest } from '@jest/globals';
import { systemClock } from '@coffer/kernel';
import { until } from '@coffer/testing';
import type { Envelope, TestServer } from './test-server.fixture.ts';

/** A client that may do everything, until `end` is called. */
export interface Grant {
  readonly token: string;
  readonly end: () => Promise<unknown>;
}

/** What an ending is set up with. Paths are within its namespace. */
export interface Setup {
  readonly server: TestServer;
  /** Of a policy that grants everything. Unique, so that entities, groups and mounts can have it, too. */
  readonly name: string;
  readonly write: (path: string, body?: object, token?: string) => Promise<Envelope>;
  readonly remove: (path: string) => Promise<Envelope>;
}

/** One way in which a right can end. */
export interface Ending {
  readonly when: string;
  /** Where the client is; the root namespace if left out. */
  readonly namespace?: string;
  /** Of the rejections; 403 if left out. Any other also applies to routes that need no token. */
  readonly status?: 404 | 503;
  readonly isSealed?: true;
  /** It is a batch token or a JWT, whose requests cannot wait for approval. */
  readonly isStateless?: true;
  readonly grant: (setup: Setup) => Promise<Grant>;
}

const CAPABILITIES = ['create', 'read', 'update', 'patch', 'delete', 'list', 'scan', 'subscribe', 'recover', 'sudo'];

export const grantAll = (path: string): string =>
  `path "${path}" { capabilities = ${JSON.stringify(CAPABILITIES)} subscribe_event_types = ["*"] }\n`;

/** Everything; one secret only with the approval of a manager. */
export const POLICY = `${grantAll('*')}
path "test-kv/data/guarded" {
  capabilities = ["read"]
  control_group = { factor "managers" { identity { group_names = ["managers"] approvals = 1 } } }
}`;

const HOUR_MS = 3_600_000;

/** Moves the wall clock two hours on. No timer fires, so nothing is written: time alone ends the right. */
function passTime(): Promise<void> {
  const offsetMs = systemClock.nowMs() - Date.now() + 2 * HOUR_MS;
  jest.spyOn(systemClock, 'nowMs').mockImplementation(() => Date.now() + offsetMs);
  return Promise.resolve();
}

/** A token with an entity of its own, and with the policy unless `more` says otherwise. */
export async function createToken(
  { name, write }: Setup,
  more: object = {},
  parent?: string,
): Promise<Envelope['auth']> {
  const body = { policies: [name], no_default_policy: true, entity_alias: name, ...more };
  return (await write('auth/token/create/with-entity', body, parent)).auth;
}

const ofToken =
  (end: (setup: Setup, auth: Envelope['auth']) => Promise<unknown>, more?: object) =>
  async (setup: Setup): Promise<Grant> => {
    const auth = await createToken(setup, more);
    return { token: auth.client_token, end: () => end(setup, auth) };
  };

const ofChild =
  (type: string) =>
  async (setup: Setup): Promise<Grant> => {
    const parent = (await createToken(setup)).client_token;
    const { auth } = await setup.write('auth/token/create', { type, no_default_policy: true }, parent);
    return { token: auth.client_token, end: () => setup.write('auth/token/revoke', { token: parent }) };
  };

/** The policy comes from a group that contains the entity's group. */
const ofMember =
  (end: (setup: Setup) => Promise<unknown>) =>
  async (setup: Setup): Promise<Grant> => {
    const { name, write } = setup;
    const auth = await createToken(setup, { policies: ['none'] });
    const { data } = await write(`identity/group/name/${name}`, { member_entity_ids: [auth.entity_id] });
    await write(`identity/group/name/${name}-outer`, { member_group_ids: [data.id], policies: [name] });
    return { token: auth.client_token, end: () => end(setup) };
  };

const ofLogin =
  (end: (setup: Setup, mount: string) => Promise<unknown>) =>
  async (setup: Setup): Promise<Grant> => {
    const { name, write } = setup;
    const mount = `test-${name}`;
    await write(`sys/auth/${mount}`, { type: 'approle' });
    const role = { role_id: name, bind_secret_id: false, token_bound_cidrs: '127.0.0.1/32' };
    await write(`auth/${mount}/role/r`, { ...role, token_policies: [name], token_no_default_policy: true });
    const { auth } = await write(`auth/${mount}/login`, { role_id: name }, '');
    return { token: auth.client_token, end: () => end(setup, mount) };
  };

const issuerKeys = generateKeyPairSync('ec', { namedCurve: 'P-256' });

function signJwt(claims: object): string {
  const parts = [{ alg: 'ES256', kid: 'k' }, claims].map((part) =>
    Buffer.from(JSON.stringify(part)).toString('base64url'),
  );
  const key = { key: issuerKeys.privateKey, dsaEncoding: 'ieee-p1363' } as const;
  return [...parts, sign('sha256', Buffer.from(parts.join('.')), key).toString('base64url')].join('.');
}

/** The JWT of an agent that acts for a user. */
const ofAgent =
  (end: (setup: Setup) => Promise<unknown>) =>
  async (setup: Setup): Promise<Grant> => {
    const { server, name, write } = setup;
    const [profile, issuer] = [`sys/config/oauth-resource-server/${name}`, `https://${name}.example.com`];
    const pem = issuerKeys.publicKey.export({ type: 'spki', format: 'pem' });
    const options = { no_default_policy: true, optional_authorization_details: true };
    await write(profile, { issuer_id: issuer, use_jwks: false, public_keys: [{ key_id: 'k', pem }], ...options });
    const accessor = `oauth-resource-server_root_${String((await server.must({ path: profile })).data.config_id)}`;
    const entity = async (role: string, policies: readonly string[]): Promise<string | undefined> => {
      const { id } = (await write('identity/entity', { name: `${name}-${role}`, policies })).data;
      await write('identity/entity-alias', {
        name: role,
        external_id: role,
        mount_accessor: accessor,
        canonical_id: id,
      });
      return id;
    };
    await entity('user', [name]);
    const agent = { display_name: name, entity_id: await entity('agent', []), no_default_ceiling_policy: true };
    await write('identity/agent-registry/register', { ...agent, ceiling_policies: [name] });
    const iat = Math.floor(systemClock.nowMs() / 1000);
    return {
      token: signJwt({ iss: issuer, sub: 'user', act: { sub: 'agent' }, iat, exp: iat + HOUR_MS / 1000 }),
      end: () => end(setup),
    };
  };

const registration = (name: string): string => `identity/agent-registry/registration/display-name/${name}`;

const spendAllUses = ({ server }: Setup, { client_token: token }: Envelope['auth']): Promise<void> =>
  until(async () => (await server.call({ path: 'auth/token/lookup-self', token })).status === 403);

async function deleteNamespace({ server }: Setup): Promise<void> {
  const path = 'sys/namespaces/doomed';
  await server.must({ method: 'DELETE', path });
  await until(async () => (await server.call({ path })).status === 404);
}

async function grantThroughEntity(setup: Setup): Promise<Grant> {
  const auth = await createToken(setup, { policies: ['none'] });
  const path = `identity/entity/id/${auth.entity_id}`;
  await setup.write(path, { policies: [setup.name] });
  return { token: auth.client_token, end: () => setup.write(path, { policies: [] }) };
}

async function grantForAnHour(setup: Setup): Promise<Grant> {
  await setup.write(`sys/policies/acl/${setup.name}`, { policy: POLICY, ttl: '1h' });
  return ofToken(passTime)(setup);
}

/** Namespaces of the endings, each before those below it. */
export const NAMESPACES = ['locked/', 'outer/', 'outer/inner/', 'doomed/'];

/** Every way in which a right can end. Sealing comes last. */
export const ENDINGS: readonly Ending[] = [
  {
    when: 'the token is revoked',
    grant: ofToken(({ write }, { accessor }) => write('auth/token/revoke-accessor', { accessor })),
  },
  { when: 'its parent is revoked', grant: ofChild('service') },
  { when: 'the token expires', grant: ofToken(passTime, { ttl: '1h' }) },
  { when: 'its uses are spent', grant: ofToken(spendAllUses, { num_uses: 20 }) },
  { when: "a batch token's parent is revoked", isStateless: true, grant: ofChild('batch') },
  {
    when: 'a batch token is revoked',
    isStateless: true,
    grant: ofToken(({ write }, auth) => write('auth/token/revoke', { token: auth.client_token, batch: true }), {
      type: 'batch',
    }),
  },
  { when: 'a batch token expires', isStateless: true, grant: ofToken(passTime, { type: 'batch', ttl: '1h' }) },
  { when: 'its auth method is disabled', grant: ofLogin(({ remove }, mount) => remove(`sys/auth/${mount}`)) },
  {
    when: 'the leases of its auth method are revoked',
    grant: ofLogin(({ write }, mount) => write(`sys/leases/revoke-prefix/auth/${mount}`, { sync: true })),
  },
  {
    when: 'the policy is changed',
    grant: ofToken(({ name, write }) => write(`sys/policies/acl/${name}`, { policy: grantAll('elsewhere/*') })),
  },
  { when: 'the policy is deleted', grant: ofToken(({ name, remove }) => remove(`sys/policies/acl/${name}`)) },
  { when: 'the policy expires', grant: grantForAnHour },
  { when: 'the entity loses the policy', grant: grantThroughEntity },
  {
    when: 'the entity is removed from its group',
    grant: ofMember(({ name, write }) => write(`identity/group/name/${name}`, { member_entity_ids: [] })),
  },
  {
    when: 'a group above its group is deleted',
    grant: ofMember(({ name, remove }) => remove(`identity/group/name/${name}-outer`)),
  },
  {
    when: 'the entity is disabled',
    grant: ofToken(({ write }, auth) => write(`identity/entity/id/${auth.entity_id}`, { disabled: true })),
  },
  {
    when: 'the entity is deleted',
    grant: ofToken(({ remove }, auth) => remove(`identity/entity/id/${auth.entity_id}`)),
  },
  {
    when: "an agent's registration is deleted",
    isStateless: true,
    grant: ofAgent(({ name, remove }) => remove(registration(name))),
  },
  {
    when: "an agent's ceiling is lowered",
    isStateless: true,
    grant: ofAgent(({ name, write }) => write(registration(name), { ceiling_policies: ['none'] })),
  },
  {
    when: "an agent's own entity is disabled",
    isStateless: true,
    grant: ofAgent(({ name, write }) => write(`identity/entity/name/${name}-agent`, { disabled: true })),
  },
  {
    when: "an agent's issuer is no longer trusted",
    isStateless: true,
    grant: ofAgent(({ name, remove }) => remove(`sys/config/oauth-resource-server/${name}`)),
  },
  { when: "an agent's JWT expires", isStateless: true, grant: ofAgent(passTime) },
  {
    when: 'the namespace is locked',
    namespace: 'locked/',
    status: 503,
    grant: ofToken(({ server }) => server.write('sys/namespaces/api-lock/lock/locked')),
  },
  {
    when: 'a namespace above is locked',
    namespace: 'outer/inner/',
    status: 503,
    grant: ofToken(({ server }) => server.write('sys/namespaces/api-lock/lock/outer')),
  },
  { when: 'the namespace is deleted', namespace: 'doomed/', status: 404, grant: ofToken(deleteNamespace) },
  { when: 'the node is sealed', status: 503, isSealed: true, grant: ofToken(({ write }) => write('sys/seal')) },
];
