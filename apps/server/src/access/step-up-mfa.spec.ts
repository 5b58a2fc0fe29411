import { decodeBase32, passcodeAt, stepAt } from '@coffer/totp';
import { LABEL_HEADER, TestServer } from './test-server.fixture.ts';

const server = await TestServer.start();
afterAll(() => server.stop());

const ALL = 'capabilities = ["create", "read", "update", "delete", "list", "scan"]';
const guarded = (path: string, methods = ['phone'], more = '') =>
  `path "${path}" { ${ALL} mfa_methods = ${JSON.stringify(methods)} ${more} }\n`;
const open = (path: string) => `path "${path}" { ${ALL} }\n`;
const SECRET = 'kv/data/prod/db';

await server.write('sys/namespaces/team');
for (const namespace of ['', 'team/']) {
  await server.write(`${namespace}sys/mounts/kv`, { type: 'kv-v2' });
  await server.write(namespace + SECRET, { data: { password: 'hidden' } });
  await server.write(`${namespace}auth/token/roles/user`, { allowed_entity_aliases: '*' });
}
for (const name of ['phone', 'tablet']) await server.write(`sys/mfa/method/totp/${name}`, { issuer: 'Coffer' });

let users = 0;
async function user(texts: readonly string[], namespace = '') {
  const name = `user-${String(users++)}`;
  const policies = texts.map((_, at) => `${name}-${String(at)}`);
  for (const [at, policy] of texts.entries())
    await server.write(`${namespace}sys/policies/acl/${name}-${String(at)}`, { policy });
  const { auth } = await server.write(`${namespace}auth/token/create/user`, { entity_alias: name, policies });
  const send = (path: string, mfa = '', body?: object) =>
    server.call({
      method: body ? 'POST' : 'GET',
      path: namespace + path,
      token: auth.client_token,
      headers: { 'x-vault-mfa': mfa, [LABEL_HEADER]: name },
      body,
    });
  /** @returns the header for the current passcode */
  const enroll = async (method = 'phone') => {
    const path = `${namespace}sys/mfa/method/totp/${method}/admin-generate`;
    const { url = '' } = (await server.write(path, { entity_id: auth.entity_id })).data;
    const key = decodeBase32(new URL(url).searchParams.get('secret') ?? '') ?? new Uint8Array();
    return `${method}:${passcodeAt(stepAt(Date.now(), { periodSeconds: 30 }), key, { digits: 6, algorithm: 'SHA1' })}`;
  };
  return { name, send, enroll, policies, entityId: auth.entity_id, token: auth.client_token };
}

const rejection = (text: string, status = 403) => ({ status, text: expect.stringContaining(text) as string });

it('names the missing method, and audits the denial', async () => {
  const { send, name } = await user([guarded(SECRET)]);
  expect(await send(SECRET)).toMatchObject(rejection('MFA required: X-Vault-MFA must name \\"phone\\" (totp)'));
  expect(server.audited(name)[0]?.auth.policy_results?.allowed).toBe(false);
});

it('accepts a passcode for one of 50 writes', async () => {
  const { send, enroll } = await user([guarded('kv/data/once')]);
  const code = await enroll();
  const replies = await Promise.all(Array.from({ length: 50 }, () => send('kv/data/once', code, { data: {} })));
  expect(replies.map(({ status }) => status).sort()).toEqual([200, ...Array<number>(49).fill(403)]);
  expect((await server.must({ path: 'kv/metadata/once' })).data.current_version).toBe(1);
});

it('requires the methods of all policies, and consumes nothing if one fails', async () => {
  const { send, enroll } = await user([guarded(SECRET), open(SECRET), guarded(SECRET, ['tablet'])]);
  const [phone, tablet] = [await enroll(), await enroll('tablet')];
  expect(await send(SECRET, phone)).toMatchObject(rejection('MFA required'));
  expect(await send(SECRET, `${phone}, tablet:1`)).toMatchObject(rejection('MFA failed'));
  expect((await send(SECRET, `${phone}, ${tablet}`)).text).toContain('hidden');
});

it('rejects an unknown method, a user without a secret, and a token without an entity', async () => {
  const { send, policies } = await user([guarded(SECRET) + guarded('kv/data/other', ['gone'])]);
  expect(await send('kv/data/other', 'gone:123456')).toMatchObject(rejection('does not exist'));
  expect(await send(SECRET, 'phone:123456')).toMatchObject(rejection('not present in entity'));
  const token = (await server.write('auth/token/create', { policies })).auth.client_token;
  expect(await server.call({ path: SECRET, token })).toMatchObject(rejection('no entity'));
});

it('holds on the other routes to a secret', async () => {
  await server.write('kv/data/dev/db', { data: { password: 'plain' } });
  const { send } = await user([open('*'), ...['data', 'metadata', 'subkeys'].map((at) => guarded(`kv/${at}/prod/*`))]);
  expect((await send('sys/secrets/copy', '', { from: 'kv/dev/db', to: 'kv/copy' })).status).toBe(200);
  for (const action of ['copy', 'move'])
    expect((await send(`sys/secrets/${action}`, '', { from: 'kv/prod/db', to: 'kv/out' })).status).toBe(403);
  expect((await send('kv/import/prod/new', '', {})).status).toBe(403);
  expect(await send('kv/metadata/prod?list=true')).toMatchObject(rejection('MFA required'));
  for (const path of ['sys/secrets/search?text=db', 'kv/metadata/?scan=true']) {
    const { text } = await send(path);
    expect([text.includes('dev/db'), text.includes('prod/db')]).toEqual([true, false]);
  }
});

it('validates MFA when a request is filed for approval, and not again', async () => {
  const approver = await user([open('sys/control-group/authorize')]);
  await server.write('identity/group', { name: 'managers', member_entity_ids: [approver.entityId] });
  const group = 'control_group = { factor "m" { identity { group_names = ["managers"] } } }';
  const { send, enroll } = await user([guarded(SECRET, ['phone'], group)]);
  expect(await send(SECRET)).toMatchObject(rejection('MFA required'));
  const held = JSON.parse((await send(SECRET, await enroll())).text) as { wrap_info: Record<string, string> };
  await approver.send('sys/control-group/authorize', '', { accessor: held.wrap_info.accessor });
  expect((await send('sys/wrapping/unwrap', '', { token: held.wrap_info.token })).text).toContain('hidden');
});

it.each([
  ['without', ''],
  ['with', guarded('sys/wrapping/unwrap')],
])('runs an approved write once of 30 concurrent attempts, %s MFA', async (name, unwrap) => {
  const approver = await user([open('sys/control-group/authorize')]);
  await server.write('identity/group/name/managers', { member_entity_ids: [approver.entityId] });
  const group = 'control_group = { factor "m" { identity { group_names = ["managers"] } } }';
  const path = `kv/data/${name}`;
  const { send, enroll, token } = await user([`path "${path}" { ${ALL} ${group} }\n${unwrap}`]);
  const headers = { 'x-coffer-approval': 'request' };
  const { accessor } = (await server.must({ method: 'POST', path, token, headers, body: { data: {} } })).wrap_info;
  await approver.send('sys/control-group/authorize', '', { accessor });
  const code = await enroll();
  const replies = await Promise.all(
    Array.from({ length: 30 }, () => send('sys/control-group/run', code, { accessor })),
  );
  expect(replies.filter(({ status }) => status !== 400 && status !== 403)).toMatchObject([{ status: 200 }]);
  expect((await server.must({ path: `kv/metadata/${name}` })).data.current_version).toBe(1);
});

it("looks a method up in the policy's namespace, then in its ancestors", async () => {
  await server.write('team/sys/mfa/method/totp/tablet', { issuer: 'Team' });
  const member = await user([guarded(SECRET, ['phone', 'tablet'])], 'team/');
  expect(await member.send(SECRET)).toMatchObject(rejection('team/tablet'));
  expect((await member.send(SECRET, `${await member.enroll()}, ${await member.enroll('tablet')}`)).status).toBe(200);
  const administrator = await user([guarded(`team/${SECRET}`, ['tablet'])]);
  expect((await administrator.send(`team/${SECRET}`, await administrator.enroll('tablet'))).status).toBe(200);
});

it('gives a policy for sys/mfa no access to the methods of login MFA', async () => {
  await server.write('identity/mfa/method/totp', { method_name: 'login', issuer: 'Coffer' });
  const { send, entityId } = await user([open('sys/mfa/*')]);
  for (const action of ['', '/generate', '/admin-generate', '/admin-destroy'])
    expect(await send(`sys/mfa/method/totp/login${action}`, '', { issuer: 'x', entity_id: entityId })).toMatchObject(
      rejection('identity/mfa/method/totp/'),
    );
  expect((await send('sys/mfa/method?list=true')).text).toContain('["phone","tablet"]');
  expect((await send('sys/mfa/method/totp/phone/generate')).text).toContain('otpauth://');
  expect((await server.must({ path: 'sys/mfa/method/totp/login' })).data.issuer).toBe('Coffer');
});

it('keeps enrollments when a method is written again, and ends them on request', async () => {
  const { send, enroll, entityId } = await user([guarded(SECRET)]);
  const destroyed = await enroll();
  await server.write('sys/mfa/method/totp/phone/admin-destroy', { entity_id: entityId });
  expect((await send(SECRET, destroyed)).status).toBe(403);
  const code = await enroll();
  await server.write('sys/mfa/method/totp/phone', { issuer: 'Renamed' });
  expect((await send(SECRET, code)).status).toBe(200);
});

it.each([
  ['totp/new', {}, 'issuer'],
  ['duo/new', { mount_accessor: 'unknown' }, 'mount_accessor'],
  ['duo/phone', {}, 'of type totp'],
])('rejects a write to %s with %j', async (path, body, text) => {
  expect(await server.call({ method: 'POST', path: `sys/mfa/method/${path}`, body })).toMatchObject(
    rejection(text, 400),
  );
});
