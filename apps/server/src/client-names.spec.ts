import { TestServer } from './access/test-server.fixture.ts';
import type { Call } from './access/test-server.fixture.ts';

const headers = { 'x-coffer-details': 'true' };
const SECRET = 'team/kv/data/a';
const POLICY = `path "kv/*" { capabilities = ["create", "read", "update"] }
path "auth/token/create*" { capabilities = ["update"] }`;
const POSE = { role_name: 'shop', username: 'ann', client_name: 'ann (userpass)' };

let server: TestServer;
let worker: string;
let ann: string;

const tokenOf = async (path: string, body: object, token = ''): Promise<string> =>
  (await server.write(`team/auth/${path}`, body, token)).auth.client_token;
const nameOf = async (token: string): Promise<string | undefined> =>
  (await server.must({ path: 'team/auth/token/lookup-self', token, headers })).data.client_name;
const namesIn = (rows: unknown): readonly string[] =>
  [...new Set((rows as { client_name: string }[]).map((row) => row.client_name))].sort();

async function appRole(name: string, type: string): Promise<string> {
  const role = `team/auth/approle/role/${name}`;
  await server.write(role, { role_id: `${name}-id`, token_policies: 'app', token_type: type });
  const { data } = await server.write(`${role}/secret-id`, { metadata: JSON.stringify(POSE) });
  return tokenOf('approle/login', { role_id: `${name}-id`, secret_id: data.secret_id });
}

beforeAll(async () => {
  server = await TestServer.start();
  await server.write('sys/namespaces/team');
  await server.write('team/sys/mounts/kv', { type: 'kv-v2' });
  await server.write('team/sys/policies/acl/app', { policy: POLICY });
  for (const type of ['approle', 'userpass']) await server.write(`team/sys/auth/${type}`, { type });
  await server.write('team/auth/userpass/users/ann', { password: 'right', token_policies: 'app' });
  ann = await tokenOf('userpass/login/ann', { password: 'right' });
  worker = await appRole('worker', 'service');
  for (const token of [ann, worker, worker]) await server.write(SECRET, { data: { key: 'value' } }, token);
  for (const token of [worker, await appRole('shop', 'batch')]) await server.must({ path: SECRET, token });
});

afterAll(() => server.stop());

describe('client names', () => {
  it('are in readers, previews, searches and incident reports', async () => {
    const { readers } = (await server.write('team/sys/internal/audit/secret-readers', { path: 'kv/a' })).data;
    expect(namesIn(readers)).toEqual(['shop (AppRole)', 'worker (AppRole)']);
    const edit = { policy: 'path "other" { capabilities = ["read"] }' };
    const { holders } = (await server.write('team/sys/policies/trial/acl/app', edit)).data;
    expect(namesIn(holders)).toEqual(['ann (userpass)', 'worker (AppRole)']);
    const { entries } = (await server.write('team/sys/internal/audit/search', { client_name: 'shop (AppRole)' })).data;
    expect(namesIn(entries)).toEqual(['shop (AppRole)']);
    const { tokens } = (await server.write('team/sys/incidents/report', { token: worker })).data;
    expect(namesIn(tokens)).toEqual(['worker (AppRole)']);
  });

  it('are in the versions of a secret', async () => {
    expect((await server.must({ path: 'team/kv/metadata/a', headers })).data.versions).toMatchObject({
      1: { created_by: { client_name: 'ann (userpass)', actor: 'team-auth-userpass-ann' } },
      3: { created_by: { client_name: 'worker (AppRole)', actor: 'team-auth-approle' } },
    });
  });

  it.each(['kv/metadata/a', 'auth/token/lookup-self'])('are in %s only on request', async (path) => {
    expect(JSON.stringify(await server.must({ path: `team/${path}`, token: ann }))).not.toContain('client_name');
  });

  it.each(['create', 'create-orphan'])('keep the login through %s, whatever the creator chooses', async (path) => {
    const child = await tokenOf(`token/${path}`, { display_name: 'ann (userpass)', meta: POSE }, worker);
    expect(await nameOf(child)).toBe('token-ann--userpass from worker (AppRole)');
    expect(await nameOf(await tokenOf('token/create', { type: 'batch' }, child))).toBe('token from worker (AppRole)');
  });
});

describe('a role ID', () => {
  const preview = async (policy: string) => (await server.write('team/sys/policies/trial/acl/app', { policy })).data;

  it('does not name a holder in a preview', async () => {
    expect(JSON.stringify(await preview('path "other" { capabilities = ["read"] }'))).not.toContain('worker-id');
  });

  it('cannot be guessed by its prefix through a template in a preview', async () => {
    const { accessor } = (await server.must({ path: 'team/sys/auth/approle' })).data;
    const guess = async (prefix: string): Promise<string> =>
      JSON.stringify(
        await preview(`path "+/{{identity.entity.aliases.${String(accessor)}.name}}" { capabilities = ["read"] }
          path "~any~/${prefix}*" { capabilities = ["delete"] }`),
      ).replaceAll(`/${prefix}*`, '');
    expect(await guess('w')).toBe(await guess('x'));
    expect(await guess('w')).toContain('role ID');
  });

  it('stays hidden in an alias that an operator made before the first login', async () => {
    const { accessor } = (await server.must({ path: 'team/sys/auth/approle' })).data;
    const alias = { name: 'unused-id', mount_accessor: accessor };
    const { canonical_id: entity_id } = (await server.write('team/identity/entity-alias', alias)).data;
    const { method_id } = (await server.write('team/identity/mfa/method/totp', { issuer: 'a' })).data;
    const { url } = (await server.write('team/identity/mfa/method/totp/admin-generate', { method_id, entity_id })).data;
    expect(url).not.toContain('unused-id');
  });

  it('does not label a TOTP key', async () => {
    const { method_id } = (await server.write('team/identity/mfa/method/totp', { issuer: 'a' })).data;
    const { entity_id } = (await server.must({ path: 'team/auth/token/lookup-self', token: worker })).data;
    const { url } = (await server.write('team/identity/mfa/method/totp/admin-generate', { method_id, entity_id })).data;
    expect(url).not.toContain('worker-id');
  });
});

describe('details', () => {
  const post = async (call: Call): Promise<object> =>
    JSON.parse((await server.call({ method: 'POST', ...call })).text) as object;

  it.each([
    [SECRET, { data: {}, options: { cas: 0 } }, [{ type: 'cas-mismatch' }]],
    ['team/auth/userpass/login/ann', { password: 'wrong' }, [{ type: 'wrong-password' }]],
    ['team/auth/userpass/login/nobody', { password: 'wrong' }, [{ type: 'wrong-password' }]],
    ['sys/policies/acl/bad', { policy: '\n}' }, [{ type: 'policy-syntax', line: 2, column: 1 }]],
    [
      'team/auth/userpass/users/bob',
      { token_ttl: 'soon' },
      [{ type: 'invalid-field', field: 'token_ttl', reason: 'expected a duration such as "30s" or "768h"' }],
    ],
    ['nowhere', {}, []],
  ])('describe an error of %s, only on request', async (path, body, details) => {
    const plain = await post({ path, body });
    expect(Object.keys(plain)).toEqual(['errors']);
    expect(await post({ path, body, headers })).toMatchObject({ ...plain, details });
  });

  it('say whether an approval counts, only on request', async () => {
    const policy = `path "sys/control-group/authorize" { capabilities = ["update"] }
      path "kv/data/held" {
        capabilities = ["read"]
        control_group = { factor "f" { identity { group_names = ["leads"] } } }
      }`;
    await server.write('team/sys/policies/acl/app', { policy: `${POLICY}\n${policy}` });
    const { entity_id: id } = (await server.must({ path: 'team/auth/token/lookup-self', token: ann })).data;
    await server.write('team/identity/group', { name: 'leads', member_entity_ids: [id] });
    const { accessor } = (await server.must({ path: 'team/kv/data/held', token: worker })).wrap_info;
    const call = { path: 'team/sys/control-group/authorize', body: { accessor } };
    expect(await post({ ...call, token: ann, headers })).toHaveProperty('data', { approved: true, counted: true });
    expect(await post({ ...call, token: worker, headers })).toHaveProperty('data', { approved: true, counted: false });
    expect(await post({ ...call, token: ann })).toHaveProperty('data', { approved: true });
  });

  it('describe a warning, only on request', async () => {
    await server.write('sys/mounts/pki', { type: 'pki' });
    const call = { path: 'pki/root/generate/internal', body: { common_name: 'a', key_type: 'ec', max_path_length: 0 } };
    expect(await post({ ...call, headers })).toMatchObject({ details: [{ type: 'path-length-zero' }] });
    expect(await post(call)).not.toHaveProperty('details');
  });
});
