import { TestServer } from './test-server.fixture.ts';
import type { Envelope, Reply } from './test-server.fixture.ts';

const server = await TestServer.start();
afterAll(() => server.stop());
await server.write('sys/mounts/kv', { type: 'kv' });
await server.write('sys/namespaces/team');
await server.write('auth/token/roles/person', { allowed_entity_aliases: '*' });

const READ = 'path "x" { capabilities = ["read"] }';
const MOVE = { from: 'kv/a', to: 'kv/b', overwrite: true };
const moveWith = (members: string): string => `{"from":"kv/a","to":"kv/b",${members}}`;
const DESTINATION = 'sys/sync/destinations/gh/x';

function send(line: string, body?: unknown, token?: string): Promise<Reply> {
  const [method = '', path = ''] = line.split(' ');
  const text = typeof body === 'string' ? body : (JSON.stringify(body) ?? '');
  // As curl sends any body.
  const headers = { 'content-length': String(text.length), 'content-type': 'application/x-www-form-urlencoded' };
  return server.call({ method, path, body: text, headers, ...(token && { token }) });
}

const warningsOf = ({ headers, text }: Reply): string =>
  [headers['x-coffer-warning'], (JSON.parse(text || '{}') as { warnings?: unknown }).warnings].flat().join('');

const target = async (): Promise<unknown> => (await server.must({ path: 'kv/b' })).data.value;

async function person(name: string, policy: string): Promise<Envelope['auth']> {
  await server.write(`sys/policies/acl/${name}`, { policy });
  return (await server.write('auth/token/create/person', { entity_alias: name, policies: name })).auth;
}

beforeEach(async () => {
  for (const value of ['a', 'b']) await server.write(`kv/${value}`, { value });
});

describe('a destructive route', () => {
  it.each<[string, unknown, string]>([
    ['?dry_run=true', MOVE, 'dry_run must be sent in the top level of the body'],
    ['?dry_run', MOVE, 'dry_run must be sent in'],
    ['', { ...MOVE, options: { dry_run: true } }, 'dry_run must be sent in'],
    ['', { ...MOVE, dry_run: '' }, 'dry_run: expected true or false'],
    ['', { ...MOVE, dry_run: null }, 'dry_run: expected true or false'],
    ['', { ...MOVE, 'dry-run': true }, 'did you mean dry_run?'],
    ['', { ...MOVE, dyr_run: 'yes' }, 'did you mean dry_run?'],
    ['?dryRun=1', MOVE, 'did you mean dry_run?'],
    ['?dry_run=true', { ...MOVE, dry_run: false }, 'dry_run was sent twice'],
    ['?overwrite=false', MOVE, 'overwrite was sent twice'],
    ['', moveWith('"dry_run":true,"x":{"a":[1,"}"]},"overwrite":true,"dry_run":false'), 'dry_run was sent twice'],
    ['', { ...MOVE, preview: true }, 'preview is not supported'],
    ['', { ...MOVE, cas: 0 }, 'has no check-and-set'],
    ['', { ...MOVE, case: 7 }, 'did you mean cas'],
  ])('rejects move%s with %j', async (query, body, error) => {
    const { status, text } = await send(`POST sys/secrets/move${query}`, body);
    expect([status, text, await target()]).toEqual([400, expect.stringContaining(error), 'b']);
  });

  it.each<[string, unknown, string]>([
    ['?dry_run=true', { ...MOVE, dry_run: true }, 'b'],
    ['', moveWith('"dry_run":true,"overwrite":true,"dry_run": true'), 'b'],
    ['?dry_run=false', MOVE, 'a'],
    ['?ticket=1', { ...MOVE, review: true, preview: false }, 'a'],
  ])('accepts move%s with %j', async (query, body, value) => {
    expect([(await send(`POST sys/secrets/move${query}`, body)).status, await target()]).toEqual([200, value]);
  });

  it('does not apply a misplaced option that does more damage', async () => {
    const body = { from: 'kv/a', to: 'kv/b' };
    const { status } = await send('POST sys/secrets/move', body);
    expect([(await send('POST sys/secrets/move?overwrite=true', body)).status, await target()]).toEqual([status, 'b']);
  });

  it.each<[string, string, unknown]>([
    ['DELETE sys/namespaces/team?preview=true', 'preview is not supported', undefined],
    ['DELETE sys/namespaces/team', 'dry_run is not supported', 'dry_run=true'],
    ['DELETE sys/namespaces/team', 'dry_run is not supported', '{dry_run: true}'],
    ['DELETE sys/namespaces/team', 'body was not read', ' '.repeat(20_000)],
    ['DELETE team/sys/policies/history/acl/x?revision=1', 'revision is not supported', undefined],
    [`DELETE ${DESTINATION}?purge=true`, 'keep_remote is not supported', { keep_remote: true }],
    [`DELETE ${DESTINATION}?purge=true&x=1`, 'expected only purge and force_delete', undefined],
    [`POST ${DESTINATION}/associations/remove`, 'expected only mount, secret_name and keep_remote', { x: 1 }],
    [`POST ${DESTINATION}/associations/remove?keepremote=1`, 'did you mean keep_remote?', {}],
    ['POST sys/storage/raft/snapshot-force?hodl=true', 'did you mean hold?', 'archive'],
  ])('rejects %s: %s', async (line, error, body) => {
    expect(await send(line, body)).toMatchObject({ status: 400, text: expect.stringContaining(error) });
    expect((await send('GET sys/namespaces/team')).status).toBe(200);
  });

  it('rejects before approval, and warns both when it holds and when it runs a request', async () => {
    const group = 'control_group = { factor "a" { identity { group_names = ["approvers"] approvals = 1 } } }';
    const all = 'path "*" { capabilities = ["create", "read", "update", "delete"] }';
    const { client_token: token } = await person(
      'ann',
      `${all} path "sys/secrets/move" { capabilities = ["update"] ${group} }`,
    );
    const approver = await person('bob', all);
    await server.write('identity/group/name/approvers', { member_entity_ids: approver.entity_id });
    expect((await send('POST sys/secrets/move?dry_run=true', MOVE, token)).status).toBe(400);
    const held = await send('POST sys/secrets/move?first=1', { ...MOVE, second: 1 }, token);
    expect(warningsOf(held)).toMatch(/\[second\].*\[first\]/);
    const { accessor, token: wrapping } = (JSON.parse(held.text) as Envelope).wrap_info;
    await server.write('sys/control-group/authorize', { accessor }, approver.client_token);
    const done = await send('POST sys/wrapping/unwrap?third=1', { token: wrapping }, token);
    expect([warningsOf(done), await target()]).toEqual([expect.stringMatching(/\[second\].*\[third\]/), 'a']);
  });
});

describe('other unused input', () => {
  it.each<[string, number, string, unknown]>([
    ['POST auth/token/create?display_name=hidden&colour=hidden', 200, '[colour display_name]', {}],
    ['POST sys/policies/acl/p', 204, '[name]', { policy: READ, name: 'hidden' }],
    ['POST sys/leases/revoke/kv/a', 204, '[lease_id]', { lease_id: 'hidden' }],
    ['DELETE kv/a?dry_run=false', 204, '[dry_run]', undefined],
    ['DELETE kv/a', 204, '[reason]', { reason: 'hidden' }],
    ['DELETE kv/a', 204, 'the request body', '{hidden'],
    ['GET kv/a', 200, 'the request body', 'hidden'.repeat(4000)],
    ['GET kv/none?version=hidden', 404, '[version]', undefined],
    ['GET sys/health?standby_ok=hidden', 200, '[standby_ok]', undefined],
  ])('%s keeps status %i, and warns of %s', async (line, status, names, body) => {
    const reply = await send(line, body);
    expect([reply.status, warningsOf(reply)]).toEqual([status, expect.stringContaining(names)]);
    expect(warningsOf(reply)).not.toContain('hidden');
  });

  it.each<[string, unknown]>([
    ['GET kv?list=true&limit=1', {}],
    ['GET kv/a?help=1', undefined],
    ['GET kv/a', 'null'],
    ['POST sys/policies/acl/p', { policy: READ, name: 'p', unset: null }],
    ['DELETE sys/policies/acl/p', { name: 'p', unset: null }],
  ])('%s with %j causes no warning', async (line, body) => {
    const reply = await send(line, body);
    expect([reply.status < 300, warningsOf(reply)]).toEqual([true, '']);
  });
});

it.each([
  ['denied_parameters = { purge = [] }', [204, 403, 204, 204]],
  ['denied_parameters = { purge = [true] }', [204, 403, 204, 204]],
  ['allowed_parameters = { force_delete = [] }', [204, 403, 204, 204]],
  ['required_parameters = ["force_delete", "access_token"]', [403, 403, 403, 204]],
])('applies %s to the options of a delete, and to no other parameter', async (rule, statuses) => {
  const { client_token: token } = await person('cy', `path "*" { capabilities = ["delete"] ${rule} }`);
  const queries = ['', '?purge=1', '?purge=false', '?force_delete=true'];
  const replies = await Promise.all(queries.map((query) => send(`DELETE ${DESTINATION}${query}`, undefined, token)));
  expect(replies.map(({ status }) => status)).toEqual(statuses);
  expect((await send('DELETE kv/a?purge=true', undefined, token)).status).toBe(204);
});
