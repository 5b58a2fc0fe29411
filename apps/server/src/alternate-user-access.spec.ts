/* The right to give a static role its second user. Each denial comes before a connection, so no server is needed. */
import { InmemBackend } from '@coffer/storage';
import { NamespaceClient } from './shared-accounts.fixture.ts';
import { wholeNode } from './whole-node.fixture.ts';
import type { Data } from './whole-node.fixture.ts';

const server = await wholeNode(new InmemBackend(), 1 << 24);
afterAll(server.close);
const root = new NamespaceClient(server);
const ROLE = { username: 'app', rotation_period: '1h' };
const DENIED = /^403 .*alternate_username needs a policy/;

beforeAll(async () => {
  for (const type of ['database', 'ldap']) await root.write(`sys/mounts/${type}`, { type });
  await root.write('database/config/shop', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: 'postgresql://{{username}}:{{password}}@127.0.0.1:1/shop',
    verify_connection: false,
    allowed_roles: '*',
  });
  await root.write('database/import/static-roles/app', { ...ROLE, db_name: 'shop' });
  await root.write('ldap/config', { url: 'ldap://127.0.0.1:1', binddn: 'cn=keeper', bindpass: 'pw' });
  await root.write('ldap/import/static-role/app', ROLE);
});

let policies = 0;
async function clientWith(path: string, rule: Data): Promise<NamespaceClient> {
  const name = `policy-${String(++policies)}`;
  await root.write(`sys/policies/acl/${name}`, { policy: JSON.stringify({ path: { [path]: rule } }) });
  const { auth } = await root.write('auth/token/create', { policies: [name] });
  return new NamespaceClient(server, '', auth.client_token);
}

describe.each(['database/static-roles/app', 'ldap/static-role/app'])('a second user of %s', (path) => {
  it('needs the right to create the role', async () => {
    const client = await clientWith(path, { capabilities: ['update'] });
    await client.write(path, { rotation_period: '2h', alternate_username: '' });
    await expect(client.write(path, { alternate_username: 'admin' })).rejects.toThrow(DENIED);
  });

  it('is limited as the first one is', async () => {
    const allowed_parameters = { username: ['app*'], '*': [] };
    const client = await clientWith(path, { capabilities: ['create', 'update'], allowed_parameters });
    await expect(client.write(path, { alternate_username: 'admin' })).rejects.toThrow(DENIED);
    // An allowed name gets as far as the missing server.
    await expect(client.write(path, { alternate_username: 'app_b' })).rejects.toThrow(/^(400|500) /);
  });
});

it('applies a limit on dn to alternate_dn', async () => {
  const path = 'ldap/static-role/app';
  const client = await clientWith(path, { capabilities: ['create', 'update'], denied_parameters: { dn: [] } });
  await expect(client.write(path, { alternate_username: 'app_b', alternate_dn: 'cn=admin' })).rejects.toThrow(DENIED);
});
