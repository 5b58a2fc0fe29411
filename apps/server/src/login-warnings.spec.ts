import { parseWarningHeader } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { Operation } from '@coffer/sdk';
import { ManualClock } from '@coffer/testing';
import { askedNode } from './asked-node.fixture.ts';
import { PLUGINS } from './plugins.ts';
import type { Data } from './whole-node.fixture.ts';

const clock = new ManualClock(Date.now());
const { node, ask, done, tokenWith, close } = await askedNode(clock);
afterAll(close);

/** The warnings of a request that returns 204. */
async function warned(operation: Operation, path: string, data?: Data, token?: string): Promise<readonly string[]> {
  const { status, errors, warning } = await ask(operation, path, data, token);
  expect({ status, errors }).toEqual({ status: 204, errors: '' });
  return parseWarningHeader(warning);
}

const password = 'correct horse';
const OPEN_ROLE = { bind_secret_id: false, token_bound_cidrs: '127.0.0.1', token_policies: 'a,b' };
const containing = (text: string): unknown => expect.stringContaining(text);

async function userLogin(name: string, more: Data = {}, namespace = ''): Promise<Data> {
  await done(`${namespace}auth/userpass/users/${name}`, { password, token_policies: 'a,b', ...more });
  return done(`${namespace}auth/userpass/login/${name.toUpperCase()}`, { password });
}

async function roleLogin(name: string, more: Data = {}): Promise<Data> {
  await done(`auth/approle/role/${name}`, { ...OPEN_ROLE, role_id: `id-of-${name}`, ...more });
  return done('auth/approle/login', { role_id: `id-of-${name}` });
}

for (const { kind, names } of PLUGINS)
  if (kind === 'auth') await done(`sys/auth/${String(names[0])}`, { type: names[0] });
for (const name of ['a', 'b'])
  await done(`sys/policies/acl/${name}`, { policy: 'path "ssh/*" { capabilities = ["update"] }' });

it('every built-in auth method lists its grants, and token roles are not among them', async () => {
  await done('auth/token/roles/listed');
  await done('auth/ldap/groups/R&D/Tools', { policies: 'a' });
  await done('auth/ldap/users/ann', { policies: 'b', groups: 'R&D/Tools' });
  expect(await node.services()?.clients.grants(ROOT_NAMESPACE)).toMatchObject({
    unknown: [],
    grants: [
      { grant: { type: 'config' } },
      { grant: { type: 'group', path: 'groups/r&d/tools', policies: ['a'] } },
      { grant: { type: 'user', name: 'ann', policies: ['a', 'b'] } },
    ],
  });
});

describe('deleting', () => {
  it('a user names tokens, entity and leases, as its dry run does', async () => {
    await done('sys/mounts/ssh', { type: 'ssh' });
    await done('ssh/roles/otp', { key_type: 'otp', default_user: 'app', cidr_list: '127.0.0.0/8' });
    await ask('update', 'ssh/creds/otp', { ip: '127.0.0.1' }, String((await userLogin('ann')).client_token));
    await userLogin('anna');
    const { dependents } = await done('sys/dependents', { path: 'auth/userpass/users/Ann' });
    const warnings = await warned('delete', 'auth/userpass/users/Ann');
    expect(warnings).toEqual([
      'This request ends tokens and their children (1): auth/userpass/login/ann/.',
      'This request revokes the leases of those tokens (1): ssh/creds/otp/.',
      containing("deletes the user's alias of an entity (1): entity_"),
    ]);
    expect(dependents).toMatchObject(warnings.map((message) => ({ message })));
    expect(await warned('delete', 'auth/userpass/users/ann')).toEqual([]);
  });

  it('a role counts only its own tokens, and shows no role ID', async () => {
    await roleLogin('other');
    await roleLogin('ci');
    expect(await warned('delete', 'auth/approle/role/ci')).toEqual([
      'This request ends tokens and their children (1): auth/approle/.',
    ]);
  });

  it('says nothing of a role that nobody used', async () => {
    expect(await warned('update', 'auth/approle/role/idle', OPEN_ROLE)).toEqual([]);
    expect(await warned('delete', 'auth/approle/role/idle')).toEqual([]);
  });

  it('names the namespace in its command', async () => {
    await done('sys/namespaces/team');
    await done('team/sys/auth/userpass', { type: 'userpass' });
    const { entity_id: id } = await userLogin('ann', {}, 'team/');
    const [, warning] = await warned('delete', 'team/auth/userpass/users/ann');
    expect(warning).toContain(`coffer access remove -namespace=team/ ${String(id)}`);
  });

  it('and recreating shows an ordinary caller no count, entity or unknown policy', async () => {
    const token = await tokenWith('path "auth/userpass/users/*" { capabilities = ["create", "delete"] }');
    await userLogin('eve');
    const warnings = [
      ...(await warned('delete', 'auth/userpass/users/eve', {}, token)),
      ...(await warned('update', 'auth/userpass/users/eve', { password, policies: 'typo' }, token)),
    ];
    expect(warnings).toHaveLength(2);
    expect(warnings.join()).not.toMatch(/\d|entity_|typo/);
  });
});

it.each([
  ['approle/role/x', { policies: 'a,Typo' }],
  ['token/roles/x', { allowed_policies: 'default,typo', allowed_policies_glob: 'team-*' }],
  ['token/roles/y', { disallowed_policies: 'root,typo' }],
  ['ldap/groups/X', { policies: 'typo' }],
  ['okta/users/x/y', { policies: 'typo' }],
  ['radius/users/X', { policies: 'typo' }],
  ['kerberos/groups/X', { policies: 'typo' }],
  ['github/map/teams/X', { value: 'typo' }],
  ['passkey/users/X', { token_policies: 'typo' }],
])('auth/%s warns of a policy that does not exist', async (path, data) => {
  expect(await warned('update', `auth/${path}`, data)).toEqual([containing('policy "typo" does not exist')]);
});

describe('a new user', () => {
  const create = (name: string): Promise<readonly string[]> =>
    warned('update', `auth/userpass/users/${name}`, { password });

  async function prepare(name: string, disabled = false): Promise<void> {
    const { id } = await done('identity/entity', { name, disabled });
    const { accessor } = await done('sys/auth/userpass', {}, 'read');
    await done('identity/entity-alias', { name, canonical_id: id, mount_accessor: accessor });
  }

  it('gets an entity that was prepared for it, however long ago', async () => {
    await prepare('kim');
    await clock.advance(11 * 60_000);
    expect(await create('KIM')).toEqual([]);
    expect((await userLogin('kim')).entity_id).toBe((await done('identity/entity/name/kim', {}, 'read')).id);
  });

  it('is warned of a disabled entity, from which the command separates it', async () => {
    await prepare('lee', true);
    const [warning = ''] = await create('lee');
    expect(warning).toContain('cannot log in while that is disabled');
    await done(String(/coffer delete (.*)$/.exec(warning)?.[1]), {}, 'delete');
    const former = await done('identity/entity/name/lee', {}, 'read');
    expect((await userLogin('lee')).entity_id).not.toBe(former.id);
  });
});
