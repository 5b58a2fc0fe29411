import { testNode } from '../test-node.fixture.ts';
import { checkUpgrade } from '../upgrade-check.ts';

const node = await testNode();
afterAll(() => node.close());

async function found(code: string): Promise<readonly string[]> {
  const report = await checkUpgrade((method, path) => node.send(method === 'GET' ? 'read' : 'list', path), '');
  expect(report.unknown).toEqual([]);
  const objects = report.changed_objects.filter((object) => object.code === code);
  return objects.map(({ namespace, path, detail }) => `${namespace}${path} ${detail}`.trim());
}

it.each(['userpass', 'passkey'])('names a %s alias that has no user, until it is deleted', async (type) => {
  await node.write(`sys/namespaces/${type}`);
  await node.write(`${type}/sys/auth/people`, { type });
  await node.write(`${type}/auth/people/users/ann`, type === 'userpass' ? { password: 'correct horse' } : {});
  const { accessor } = await node.read(`${type}/sys/auth/people`);
  const addAlias = async (name: string, disabled = false): Promise<string> => {
    const entity = await node.write(`${type}/identity/entity`, { name });
    const alias = { name, mount_accessor: accessor, canonical_id: entity.data.id };
    const { data } = await node.write(`${type}/identity/entity-alias`, alias);
    await node.write(`${type}/identity/entity/name/${name}`, { disabled });
    return `${type}/identity/entity-alias/id/${String(data.id)}`;
  };
  await addAlias('Ann');
  await addAlias('blocked', true);
  const left = await addAlias('left');
  expect(await found('alias-without-user')).toEqual([`${left} ${type}/auth/people/users/left`]);
  await node.send('delete', left);
  expect(await found('alias-without-user')).toEqual([]);
});

it('names what a created token owns, until somebody who has logged in takes it over', async () => {
  await node.write('sys/policies/acl/admin', {
    policy: 'path "*" { capabilities = ["create", "read", "update", "sudo"] }',
  });
  await node.write('sys/auth/userpass', { type: 'userpass' });
  await node.write('auth/userpass/users/bob', { password: 'correct horse', token_policies: 'admin' });
  const login = String((await node.write('auth/userpass/login/bob', { password: 'correct horse' })).auth?.client_token);
  const orphan = String((await node.send('update', 'auth/token/create-orphan', {}, login)).auth?.client_token);
  const webhook = { url: 'https://127.0.0.1:1/', event_types: ['none'] };
  const objects = {
    'sys/sync/destinations/gh/ci': { access_token: 't', repository_owner: 'o', repository_name: 'r' },
    'sys/events/webhooks/deploy': webhook,
  };
  const writeAll = async (token: string, more = {}): Promise<void> => {
    for (const [path, data] of Object.entries(objects))
      expect((await node.send('update', path, { ...data, ...more }, token)).errors).toBeUndefined();
  };
  await node.write('sys/events/config', { allowed_internal_addresses: ['127.0.0.1/32'] });
  await writeAll(orphan);
  expect(await found('owner-is-created-token')).toEqual(
    Object.keys(objects).map((path) => `${path} token from bob (userpass)`),
  );
  await writeAll(login, { take_over: true });
  expect(await found('owner-is-created-token')).toEqual([]);
});
