/* What requesters, approvers and others learn of a held request. Everybody is an ordinary user of a namespace. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import { jest } from '@jest/globals';
import { systemClock } from '@coffer/kernel';
import { PluginRegistry } from '@coffer/sdk-nest';
import { until } from '@coffer/testing';
import { decodeBase32, passcodeAt, stepAt } from '@coffer/totp';
import { MemoryStore } from '../sync/memory-store.fixture.ts';
import { LABEL_HEADER, ROOT_TOKEN, TestServer } from './test-server.fixture.ts';

type Data = Readonly<Record<string, unknown>>;
type Write = readonly [method: string, path: string, body?: object];

const server = await TestServer.start();
afterAll(() => server.stop());

const rule = (path: string, capabilities: string, more = '') =>
  `path "${path}" {\ncapabilities = ${JSON.stringify(capabilities.split(' '))}\n${more}\n}\n`;
const approval = (more = '') => `control_group = { factor "f" {\n${more}\nidentity { group_names = ["leads"] } } }`;
const WRITE = rule('kv*', 'create update patch delete', approval());
const APPROVE = rule('sys/control-group/authorize', 'update');
const STORED = { PORT: 'value-80', URL: 'value-url', SAME: { a: 1, b: 2 } };
const SENT = { PORT: 'value-81', NEW: 'value-new', SAME: { b: 2, a: 1 } };
const PUT: Write = ['POST', 'kv2/data/app', { data: SENT }];

const sender =
  (token: string) =>
  async (method: string, path: string, body?: object, headers = {}) => {
    const type = method === 'PATCH' && { 'content-type': 'application/merge-patch+json' };
    const reply = await server.call({ method, path: `team/${path}`, body, token, headers: { ...type, ...headers } });
    return {
      ...reply,
      ...(JSON.parse(reply.text || '{}') as { data: Data; wrap_info: Record<'token' | 'accessor', string> }),
    };
  };
const root = sender(ROOT_TOKEN);

await server.write('sys/namespaces/team');
await server.write('team/auth/token/roles/user', { allowed_entity_aliases: '*', orphan: true });
await server.write('team/sys/mounts/kv1', { type: 'kv' });
await server.write('team/sys/mounts/kv2', { type: 'kv-v2' });
await server.write('team/sys/mfa/method/totp/phone', { issuer: 'Coffer' });

let count = 0;
const leads = new Set<string>();
async function user(policy: string, { isLead = true, alias = `user-${String(count)}` } = {}) {
  const name = `policy-${String(count++)}`;
  await server.write(`team/sys/policies/acl/${name}`, { policy });
  const { auth } = await server.write('team/auth/token/create/user', { entity_alias: alias, policies: [name] });
  if (isLead)
    await server.write('team/identity/group/name/leads', { member_entity_ids: [...leads.add(auth.entity_id)] });
  const send = sender(auth.client_token);
  return {
    ...auth,
    alias,
    send,
    hold: async ([method, path, body]: Write, headers = {}) =>
      (await send(method, path, body, { 'x-coffer-approval': 'request', ...headers })).wrap_info,
    act: (action: string, { accessor }: Data, more = {}, headers = {}) =>
      send('POST', `sys/control-group/${action}`, { accessor, ...more }, headers),
    list: () => send('GET', 'sys/control-group/reviews?list=true&include_closed=true'),
  };
}

const writer = await user(WRITE + APPROVE);
const reader = await user(APPROVE + rule('kv*', 'read'));
const lead = await user(APPROVE);

const changesFor = async (who: typeof lead, held: Data): Promise<string> =>
  ((await who.act('review', held)).data.changes as Data[]).map((one) => Object.values(one).join(' ')).join(', ');

beforeEach(async () => {
  await root('DELETE', 'kv2/metadata/app');
  await server.write('team/kv2/data/app', { data: STORED });
  await server.write('team/kv1/app', STORED);
});

describe('a review', () => {
  const REPLACED = 'NEW added, PORT changed, SAME unchanged, URL removed';
  const REMOVED = 'PORT removed, SAME removed, URL removed';

  it.each<[Write, string, number[] | null]>([
    [PUT, REPLACED, null],
    [['POST', 'kv1/app', SENT], REPLACED, null],
    [['PATCH', PUT[1], { data: { URL: null, NONE: null, SAME: { a: 1 } } }], 'SAME unchanged, URL removed', null],
    [['PATCH', PUT[1], { data: null }], REMOVED, null],
    [['POST', 'kv2/data/new', { data: { ['__proto__']: 1 } }], '__proto__ added', null],
    [['DELETE', 'kv1/app'], REMOVED, null],
    [['DELETE', 'kv2/data/app'], REMOVED, [1]],
    [['DELETE', 'kv2/metadata/app'], REMOVED, [1]],
    [['POST', 'kv2/destroy/app', { versions: '1,7' }], REMOVED, [1]],
    [['POST', 'kv2/delete/app', { versions: [7] }], '', []],
  ])('names the keys and versions of %j', async (write, changes, versions) => {
    const held = await writer.hold(write);
    expect(await changesFor(reader, held)).toBe(changes);
    expect((await reader.act('review', held)).data).toMatchObject({ versions, outdated: false, can_approve: true });
  });

  it('says when a new secret hides a folder, to an approver who may list it', async () => {
    await server.write('team/kv2/data/folder/db', { data: STORED });
    const lister = await user(APPROVE + rule('kv*', 'list'));
    const hides = async (who: typeof lead, name: string) =>
      (await who.act('review', await writer.hold(['POST', `kv2/data/${name}`, { data: SENT }]))).data.hides_folder;
    expect([await hides(lister, 'folder'), await hides(lister, 'fold'), await hides(lead, 'folder')]).toEqual([
      true,
      undefined,
      undefined,
    ]);
  });

  it('shows nothing of a deleted version, and no keys of other requests', async () => {
    await root('DELETE', 'kv2/data/app');
    const undelete = await writer.hold(['POST', 'kv2/undelete/app', { versions: [1] }]);
    expect((await reader.act('review/values', undelete)).data).toMatchObject({ versions: [1], changes: [] });
    const other = await writer.hold(['POST', 'kv2/config', { max_versions: 3 }]);
    expect((await reader.act('review', other)).data).toMatchObject({ fields: ['max_versions'], changes: null });
    expect((await reader.act('review/values', other)).status).toBe(200);
  });

  it('compares values only if the approver or the requester may read them', async () => {
    expect(await changesFor(lead, await writer.hold(PUT))).toBe(
      'NEW added, PORT overwritten, SAME overwritten, URL removed',
    );
    const developer = await user(rule('kv*', 'read update', approval('controlled_capabilities = ["update"]')));
    expect(await changesFor(lead, await developer.hold(PUT))).toBe(REPLACED);
  });

  it('is the same for a requester who may not read, whatever is stored', async () => {
    const held = await writer.hold(PUT);
    const { data } = await writer.act('review', held);
    expect(data).toMatchObject({ caller_role: 'requester', fields: ['NEW', 'PORT', 'SAME'], changes: null });
    await root(...PUT);
    expect((await writer.act('review', held)).data).toEqual(data);
    expect((await (await user(APPROVE, writer)).act('review', held)).status).toBe(403);
  });

  it('has values for a reader, and audits them as a read', async () => {
    const { data } = await reader.act('review/values', await writer.hold(PUT), {}, { [LABEL_HEADER]: 'values' });
    expect(data.changes).toEqual([
      { key: 'NEW', change: 'added', to: 'value-new' },
      { key: 'PORT', change: 'changed', from: 'value-80', to: 'value-81' },
      { key: 'SAME', change: 'unchanged' },
      { key: 'URL', change: 'removed', from: 'value-url' },
    ]);
    const entries = server.audited('values');
    expect(
      entries.filter(({ request }) => `${request.operation} ${request.path}` === 'read kv2/data/app'),
    ).toHaveLength(2);
    expect(JSON.stringify(entries)).not.toContain('value-');
  });

  it('has none where a read needs approval or wrapping, or MFA that is not given', async () => {
    const held = await writer.hold(PUT);
    const limited = (more: string) => user(APPROVE + rule('kv*', 'read', more));
    const withMfa = await limited('mfa_methods = ["phone"]');
    const { data } = await server.write('team/sys/mfa/method/totp/phone/admin-generate', {
      entity_id: withMfa.entity_id,
    });
    for (const who of [writer, lead, withMfa, await limited(approval()), await limited('min_wrapping_ttl = "1s"')]) {
      expect((await who.act('review/values', held)).status).toBe(403);
      expect((await who.act('review', held)).text).not.toMatch(/value-|unchanged|errors/);
    }
    const key = decodeBase32(new URL(data.url ?? '').searchParams.get('secret') ?? '') ?? new Uint8Array();
    const code = passcodeAt(stepAt(Date.now(), { periodSeconds: 30 }), key, { digits: 6, algorithm: 'SHA1' });
    expect((await withMfa.act('review/values', held, {}, { 'x-vault-mfa': `phone:${code}` })).text).toContain(
      'value-80',
    );
  });

  it('says why a control group on all paths keeps a requester from running a request', async () => {
    const who = await user(rule('*', 'update', approval()), { isLead: false });
    const held = await who.hold(PUT);
    await lead.act('authorize', held);
    expect((await who.act('run', held)).text).toContain(
      'matches sys/control-group/run denies it, or has a control group',
    );
  });

  it('shows only the sent keys to an approver who is denied the secret', async () => {
    const { data } = await (await user(APPROVE + rule('kv*', 'deny'))).act('review', await writer.hold(PUT));
    expect(data).toMatchObject({ fields: ['NEW', 'PORT', 'SAME'], changes: null, current_version: null });
  });

  it.each<[Write, string]>([
    [['POST', PUT[1], { data: SENT, options: { cas: 7 } }], 'check-and-set'],
    [['POST', PUT[1], { data: SENT, options: { cas: '7' } }], 'check-and-set'],
    [['POST', 'kv1/app', {}], 'invalid request'],
    [['PATCH', 'kv2/data/none', { data: SENT }], 'not found'],
  ])('shows that %j will fail, and later why', async (write, reason) => {
    const held = await writer.hold(write);
    expect((await reader.act('review', held)).data).toMatchObject({ outdated: true, changes: null });
    await lead.act('authorize', held);
    await writer.act('run', held);
    expect((await writer.act('review', held)).data).toHaveProperty('outcome.reason', expect.stringContaining(reason));
  });

  it('shows that the read of a missing secret has failed', async () => {
    const requester = await user(rule('kv*', 'read', approval()));
    const held = await requester.hold(['GET', 'kv1/none']);
    await lead.act('authorize', held);
    expect((await requester.act('run', held)).status).toBe(404);
    expect((await requester.act('review', held)).data.status).toBe('failed');
  });

  it.each([
    ['other', true],
    ['review*', false],
    ['request*', false],
  ])('shows in the parent namespace what a deny of %s in its own leaves', async (denied, isShown) => {
    const policy = APPROVE + rule('team/kv*', 'read') + rule(`team/sys/control-group/${denied}`, 'deny');
    await server.write('sys/policies/acl/above', { policy });
    await server.write('auth/token/roles/user', { allowed_entity_aliases: '*' });
    const { auth } = await server.write('auth/token/create/user', { entity_alias: 'above', policies: ['above'] });
    await server.write('team/identity/group/name/leads', { member_entity_ids: [...leads.add(auth.entity_id)] });
    const { accessor } = await writer.hold(PUT);
    for (const route of ['review', 'review/values', 'reviews?list=true']) {
      const request = route.includes('?') ? { method: 'GET' } : { method: 'POST', body: { accessor } };
      const { text } = await server.call({ ...request, path: `sys/control-group/${route}`, token: auth.client_token });
      expect([route, text.includes(accessor)]).toEqual([route, isShown]);
    }
  });

  it("shows that values need the MFA of their route's rule", async () => {
    const guarded = rule('sys/control-group/review/values', 'update', 'mfa_methods = ["phone"]');
    const approver = await user(APPROVE + rule('kv*', 'read') + guarded);
    await server.write('team/sys/mfa/method/totp/phone/admin-generate', { entity_id: approver.entity_id });
    expect((await approver.act('review/values', await writer.hold(PUT))).text).toContain('MFA required');
  });

  it('is only for the requester and the approvers', async () => {
    const held = await writer.hold(PUT, { 'x-coffer-reason': 'private' });
    const denied = await user(APPROVE + rule('sys/control-group/request', 'deny'));
    for (const who of [await user(APPROVE + WRITE, { isLead: false }), await user(rule('kv*', 'read')), denied]) {
      expect((await who.act('review', held)).status).toBe(403);
      expect((await who.list()).text).not.toContain(held.accessor);
      expect((await who.act('request', held)).text).not.toMatch(/private|PORT/);
    }
    expect((await (await user(APPROVE + rule('sys/control-group/requests/', 'deny'))).list()).status).toBe(403);
    const { data } = await root('GET', 'sys/control-group/reviews?list=true');
    expect((data.key_info as Data)[held.accessor]).toMatchObject({ caller_role: 'none', reason: null });
    for (const who of [lead, await user(WRITE, writer), await user(rule('sys/control-group/*', 'update'))])
      expect((await who.list()).text).toContain('private');
  });
});

const admin = await user(
  ['sys/polic*', 'sys/sync/*', 'identity/*', 'auth/token/create']
    .map((path) => rule(path, 'create update patch delete', approval()))
    .join('') +
    rule('sys/policies/acl/open', 'read update') +
    rule('kv2/*', 'read'),
  { isLead: false },
);
const auditor = await user(APPROVE + rule('sys/policies/acl/*', 'read') + rule('identity/*', 'read'));
const listed = async (who: typeof lead, { accessor }: { accessor: string }) =>
  ((await who.list()).data.key_info as Data)[accessor];
const DETAILS = { 'x-coffer-details': 'true' };

describe('a review outside KV', () => {
  it.each<[Write, string, string | null]>([
    [['POST', 'sys/policies/acl/P', { policy: btoa('# new') }], '-# old\n+# new\n', '# new'],
    [['POST', 'sys/policy/p', { rules: '# new' }], '-# old\n+# new\n', '# new'],
    [['PATCH', 'sys/policies/acl/p', { ttl: 60 }], ' # old\n', null],
    [['DELETE', 'sys/policies/acl/p'], '-# old\n', ''],
    [['POST', 'sys/policies/rollback/acl/open', { revision: 1 }], '-# old\n+# first\n', null],
  ])('shows the diff of %j only to a reader of the policy', async (write, diff, text) => {
    const path = `team/sys/policies/acl/${write[1].endsWith('open') ? 'open' : 'p'}`;
    for (const policy of ['# first', '# old']) await server.write(path, { policy });
    const held = await admin.hold(write);
    expect((await auditor.act('review', held)).data).toMatchObject({ policy: { diff }, outdated: false });
    for (const who of [lead, admin])
      expect((await who.act('review/values', held)).data.policy).toMatchObject({ diff: null, text });
    await server.write(path, { policy: '# other' });
    expect(await listed(admin, held)).toMatchObject({ status: 'pending', outdated: true });
  });

  it('shows a change to the expiration of a policy only if the write clears it', async () => {
    await server.write('team/sys/policies/acl/p', { policy: '#', expiration: '2200-01-01T00:00:00Z' });
    const changesOf = async (body: object) =>
      (await auditor.act('review', await admin.hold(['POST', 'sys/policies/acl/p', body]))).data.field_changes;
    expect(await changesOf({ policy: '#' })).toEqual([]);
    expect(await changesOf({ policy: '#', expiration: '' })).toEqual([
      { field: 'expiration', from: '2200-01-01T00:00:00.000Z', to: '' },
    ]);
  });

  it('has old values only for a read without conditions, and audits that', async () => {
    await server.write('team/identity/group', { name: 'g', policies: 'stored' });
    const held = await admin.hold(['POST', 'identity/group', { name: 'g', policies: 'a,b', typo: 'value-1' }]);
    expect((await auditor.act('review', held, {}, { [LABEL_HEADER]: 'group' })).data.field_changes).toEqual([
      { field: 'name', from: 'g', to: 'g' },
      { field: 'policies', from: ['stored'], to: ['a', 'b'] },
      { field: 'typo', to: '[hidden]' },
    ]);
    expect(server.audited('group').map(({ request }) => request.path)).toContain('identity/group/name/g');
    for (const more of [approval(), 'mfa_methods = ["phone"]']) {
      const { data } = await (await user(APPROVE + rule('identity/*', 'read', more))).act('review', held);
      expect(data.field_changes).toContainEqual({ field: 'policies', to: ['a', 'b'] });
    }
    expect(
      (await (await user(APPROVE + rule('identity/*', 'deny'))).act('review', held)).data.field_changes,
    ).toBeNull();
  });

  it("binds an association and an ETag to the destination's credentials, but not to the secret", async () => {
    const path = 'sys/sync/destinations/gh/a';
    jest
      .spyOn(PluginRegistry.prototype, 'syncDestination')
      .mockImplementation(() => new MemoryStore(systemClock, true));
    await server.write(`team/${path}`, {
      access_token: 'first',
      repository_owner: 'a',
      repository_name: 'b',
    });
    const etag = async () => String((await root('GET', path, undefined, DETAILS)).headers['x-coffer-etag']);
    const held = await admin.hold(['POST', `${path}/associations/set`, { mount: 'kv2', secret_name: 'app' }]);
    await lead.act('authorize', held);
    await root(...PUT);
    expect((await lead.act('review', held)).data).toMatchObject({
      outdated: false,
      field_changes: [{ to: 'kv2' }, { to: 'app' }],
    });
    const condition = { 'x-coffer-if-match': await etag() };
    for (const status of [200, 400])
      expect((await root('POST', path, { access_token: 'second' }, condition)).status).toBe(status);
    expect((await admin.act('run', held)).text).toContain('out of date');
    expect(await listed(lead, held)).toMatchObject({ status: 'failed', outdated: true });
  });
});

it('tells a reader of metadata that a patch is out of date, holds it again, and keeps its record', async () => {
  const developer = await user(WRITE + rule('kv2/metadata/*', 'read'), { isLead: false });
  const stale = await developer.hold(['PATCH', PUT[1], { data: { PORT: 'value-82' }, options: { cas: 1 } }], {
    'x-coffer-reason': 'New proxy',
  });
  const put = await developer.hold(PUT);
  await lead.act('authorize', stale);
  expect((await developer.act('run', stale, { resend: true })).text).toContain('not known to be out of date');
  await root(...PUT);
  expect(await listed(developer, put)).toMatchObject({ status: 'pending', outdated: true });
  expect((await developer.act('run', put)).text).toContain('out of date');
  expect((await developer.act('run', put, { resend: true })).text).toContain('only a KV patch');
  const { wrap_info: held } = await developer.act('run', stale, { resend: true });
  expect(await listed(developer, stale)).toMatchObject({ status: 'withdrawn' });
  expect((await developer.act('run', held)).text).toContain('needs further approval');
  await lead.act('authorize', held);
  await developer.act('run', held, {}, { [LABEL_HEADER]: 'applied' });

  expect([await changesFor(reader, held), await changesFor(lead, held)]).toEqual(['PORT changed', 'PORT overwritten']);
  expect((await developer.act('review', held)).data).toMatchObject({ status: 'run', fields: ['PORT'], changes: null });
  const entry = { approval: { approvers: [{ entity_id: lead.entity_id }], reason: 'New proxy' } };
  expect(server.audited('applied').filter(({ request }) => request.path === PUT[1])).toMatchObject([entry, entry]);
  await (await user(rule('kv*', 'patch'), { ...developer, isLead: false })).send('PATCH', PUT[1], { data: SENT });
  const { data } = await root('GET', 'kv2/metadata/app', undefined, DETAILS);
  expect(data.versions).toMatchObject({
    3: { created_by: { approved_by: [expect.any(String)], reason: 'New proxy' } },
    4: {},
  });
  expect(data).not.toHaveProperty('versions.4.created_by.reason');
  expect((await root('GET', 'kv2/metadata/app')).text).not.toContain('New proxy');
});

describe('an approved write', () => {
  const REMOVE: Write = ['DELETE', 'kv2/metadata/app'];
  it.each<[string, ...Write[]]>([
    ['has a new version', PUT],
    ['is deleted', ['DELETE', 'kv2/data/app']],
    ['is destroyed', ['POST', 'kv2/destroy/app', { versions: [1] }]],
    ['is removed', REMOVE],
    ['is created again', REMOVE, PUT],
  ])('fails with the reason if its secret %s', async (_, ...changes) => {
    const writes: Write[] = [PUT, ['PATCH', PUT[1], { data: SENT, options: { cas: 1 } }], ['DELETE', PUT[1]]];
    const all = await Promise.all(writes.map((write) => writer.hold(write)));
    for (const change of changes) await root(...change);
    const reason: unknown = expect.stringContaining('since this request was made');
    for (const held of all) {
      await lead.act('authorize', held);
      expect((await lead.act('review', held)).data).toMatchObject({ outdated: true, changes: null });
      const run = held === all[0] ? sender(held.token)('POST', 'sys/wrapping/unwrap') : writer.act('run', held);
      expect(await run).toMatchObject({ status: 400, text: reason });
      expect((await writer.act('review', held)).data).toMatchObject({ status: 'failed', outcome: { reason } });
    }
  });

  it('ends with its mount, and says so', async () => {
    const held = await writer.hold(PUT);
    await lead.act('authorize', held);
    await root('DELETE', 'sys/mounts/kv2');
    await root('POST', 'sys/mounts/kv2', { type: 'kv-v2' });
    expect((await writer.act('run', held)).text).toContain('its mount was disabled or moved');
    expect((await sender(held.token)('POST', 'sys/wrapping/unwrap')).status).toBe(400);
  });

  it('that is bound to its token is run by no other', async () => {
    const held = await writer.hold(PUT, { 'x-coffer-approval': 'token' });
    await lead.act('authorize', held);
    expect((await (await user(WRITE, writer)).act('run', held)).status).toBe(403);
    expect((await writer.act('run', held)).data.version).toBe(2);
  });
});

it('takes any text as a reason, up to a limit', async () => {
  const longest = '🔑'.repeat(500);
  const sent = { [longest]: encodeURIComponent(longest), '100% sure': '100% sure' };
  for (const [reason, header] of Object.entries(sent))
    expect((await lead.act('review', await writer.hold(PUT, { 'x-coffer-reason': header }))).data.reason).toBe(reason);
  for (const header of ['x'.repeat(501), '%ff'])
    expect((await writer.send('POST', 'kv1/app', SENT, { 'x-coffer-reason': header })).text).toContain(
      'X-Coffer-Reason: expected',
    );
  expect((await lead.act('reject', await writer.hold(PUT), { reason: `${longest}x` })).text).toContain(
    'reason: expected',
  );
});

it('keeps outcomes, and announces them to webhooks and to subscribers of both paths', async () => {
  const bodies: string[] = [];
  const receiver = createServer((request, response) => {
    void textOf(request).then((body) => response.end(String(bodies.push(body))));
  }).listen(0, '127.0.0.1');
  await once(receiver, 'listening');
  const subscribe = async (...paths: string[]) => {
    const rules = [...paths, 'kv1/*'].map((path) => rule(path, 'list subscribe', 'subscribe_event_types = ["*"]'));
    const { client_token: token } = await user(rule('sys/events/subscribe/*', 'read') + rules.join(''));
    return server.subscribe({ path: 'team/sys/events/subscribe/*?json=true', token });
  };
  const EVENTS = 'sys/control-group/events';
  const streams = [await subscribe(EVENTS, 'kv2/*'), await subscribe(EVENTS), await subscribe('kv2/*')];
  try {
    await server.write('sys/events/config', { allowed_internal_addresses: '127.0.0.1/32' });
    const url = `http://127.0.0.1:${String((receiver.address() as AddressInfo).port)}/`;
    await server.write('team/sys/events/webhooks/chat', { url, event_types: 'control-group/*' });
    const [rejected, withdrawn, run] = [await writer.hold(PUT), await writer.hold(PUT), await writer.hold(PUT)];
    const reason = '"}\n<b>nein</b>';
    await lead.act('reject', rejected, { reason });
    await writer.act('reject', withdrawn);
    for (const action of ['authorize', 'authorize']) await lead.act(action, run);
    await writer.act('run', run);
    await root('DELETE', 'kv1/app');
    await until(() => bodies.length === 7 && streams.every((one) => one.received().includes('kv-v1/delete')));
    const events = bodies.map(
      (body) => (JSON.parse(body) as { data: { event: { metadata: Data } } }).data.event.metadata,
    );
    expect(events.map(({ operation }) => operation).join()).toBe('request,request,request,reject,withdraw,approve,run');
    expect(events[3]).toMatchObject({ reason, actor_entity_id: lead.entity_id, request_path: PUT[1] });
    expect(bodies.join()).not.toMatch(/value-|PORT/);
    expect(streams.map((one) => one.received().includes('control-group/'))).toEqual([true, false, false]);
    expect((await writer.list()).data.key_info).toMatchObject({
      [rejected.accessor]: { status: 'rejected', outcome: { reason, entity_id: lead.entity_id } },
      [withdrawn.accessor]: { status: 'withdrawn' },
      [run.accessor]: { status: 'run', authorizations: [{ entity_id: lead.entity_id }] },
    });
  } finally {
    for (const stream of streams) stream.close();
    receiver.close();
  }
});
