import type { NamedClient } from '@coffer/core-api';
import { Secret } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { askedNode } from './asked-node.fixture.ts';

const { node, done, tokenWith, close } = await askedNode();
afterAll(close);

async function find(name: string, token = 'root'): Promise<NamedClient> {
  const services = node.services();
  const entry = await services?.tokens.lookup(new Secret(token));
  if (!services || !entry) throw new Error('the token is not valid');
  return services.clients.find(await services.authorizer.resolve(entry, {}), ROOT_NAMESPACE, name);
}

const pathsOf = ({ grants }: NamedClient): string[] => grants.map(({ mount, grant }) => mount.path + grant.path);
const user = (path: string): Promise<unknown> => done(path, { password: 'correct horse' });

async function alias(mount: string, name: string, entity: unknown): Promise<void> {
  const { accessor } = await done(`sys/auth/${mount}`, {}, 'read');
  await done('identity/entity-alias', { name, canonical_id: entity, mount_accessor: accessor });
}

await done('sys/namespaces/team');
for (const path of ['sys/auth/userpass', 'sys/auth/eu/staff', 'team/sys/auth/userpass'])
  await done(path, { type: 'userpass' });
for (const type of ['approle', 'oidc']) await done(`sys/auth/${type}`, { type });
for (const path of ['auth/userpass', 'auth/eu/staff', 'team/auth/userpass']) await user(`${path}/users/ann`);
const ann = String((await done('identity/entity', { name: 'Ann Lee' })).id);
await alias('userpass', 'ann', ann);
await alias('eu/staff', 'ann', ann);
await alias('oidc', 'Ann@example.com', ann);

it.each([
  ['userpass/ANN', 'userpass/ann'],
  ['auth/userpass/ann', 'userpass/ann'],
  ['auth/userpass/users/ann', 'userpass/users/ann'],
  ['eu/staff/ann', 'eu/staff/ann'],
  ['oidc/Ann@example.com', 'oidc/Ann@example.com'],
  ['oidc/ann@example.com', 'oidc/Ann@example.com'],
  ['Ann@example.com', 'oidc/Ann@example.com'],
  ['entity/ann lee', 'entity/Ann Lee'],
  ['Ann Lee', 'entity/Ann Lee'],
])('finds the entity and all its users by %s', async (typed, name) => {
  const client = await find(typed);
  expect(client).toMatchObject({ name, entityId: ann });
  expect(pathsOf(client).sort()).toEqual(['eu/staff/users/ann', 'userpass/users/ann']);
});

it('takes an entity ID, and a bare name that one entity has twice', async () => {
  for (const name of [ann, 'ann']) expect((await find(name)).entityId).toBe(ann);
});

it.each(['userpass/', 'entity/', 'no/such', '/', '..', 'a\n\0', 'team/'])('finds nobody by %j', async (name) => {
  await expect(find(name)).rejects.toThrow('no user, role, alias or entity has this name');
});

it('lists the candidates of an ambiguous name', async () => {
  await user('auth/userpass/users/bob');
  await done('identity/entity', { name: 'bob' });
  await expect(find('bob')).rejects.toThrow('use one of entity/bob, userpass/bob');
  expect((await find('userpass/bob')).entityId).toBeUndefined();
});

it('finds an AppRole by its name, also once deleted, and never by its role ID', async () => {
  await done('auth/approle/role/ci', { role_id: 'the-id', bind_secret_id: false, token_bound_cidrs: '127.0.0.1' });
  const { entity_id: entityId } = await done('auth/approle/login', { role_id: 'the-id' });
  expect(await find('approle/CI')).toMatchObject({ name: 'approle/ci', entityId });
  for (const name of ['the-id', 'approle/the-id']) await expect(find(name)).rejects.toThrow('no user, role');
  await done('auth/approle/role/ci', {}, 'delete');
  expect(await find('approle/ci')).toMatchObject({ entityId, grants: [] });
});

it('searches a child namespace only for a caller who may review it', async () => {
  const rule = (path: string): Promise<string> => tokenWith(`path "${path}" { capabilities = ["read", "sudo"] }`);
  await expect(find('team/userpass/ann', await rule('sys/access/of'))).rejects.toThrow('no user, role');
  const client = await find('team/userpass/ann', await rule('team/sys/access/of'));
  expect(client).toMatchObject({ name: 'team/userpass/ann', namespace: { path: 'team/' }, entityId: undefined });
  await expect(find(`team/${ann}`)).rejects.toThrow('no user, role');
});

it('finds the entity of an LDAP user whose alias is a DN', async () => {
  await done('sys/auth/ldap', { type: 'ldap' });
  await done('auth/ldap/users/joe');
  const { id } = await done('identity/entity', { name: 'Joe Doe' });
  await alias('ldap', 'cn=joe', id);
  expect(await find('ldap/Joe')).toMatchObject({ name: 'ldap/joe', entityId: id });
});
