import { OffsetClock } from '@coffer/testing';
import { askedNode } from './asked-node.fixture.ts';

const clock = new OffsetClock();
const { ask, done, tokenWith, close } = await askedNode(clock);
afterAll(close);

const rule = (path: string, capabilities: string, more = ''): string =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(' '))} ${more} }\n`;
const held = (groups: string, more = ''): string => `control_group { factor "f" { ${more} identity { ${groups} } } }`;

async function warningOf(...request: Parameters<typeof ask>): Promise<string> {
  const { status, warning = '' } = await ask(...request);
  expect(status).toBe(204);
  return warning;
}

const write = (policy: string, token?: string): Promise<string> =>
  warningOf('update', 'sys/policies/acl/p', { policy }, token);
const findings = async (token?: string): Promise<string> =>
  JSON.stringify((await ask('read', 'sys/checks', {}, token)).data);

await done('sys/mounts/v1', { type: 'kv' });
await done('sys/mounts/v2', { type: 'kv-v2' });
const leads = String((await done('identity/group/name/leads')).id);
const LEADS = 'group_names = ["leads"]';
const author = await tokenWith(rule('sys/policies/acl/p', 'update delete') + rule('identity/group/name/own', 'update'));

it.each(['v1/prod', 'v2/data/prod', 'v2/+/prod'])('warns of %s at writes and in the preview', async (path) => {
  const policy = rule('*', 'read') + rule(`${path}/*`, 'deny');
  const text = `path "${path}/*": line 1 grants read without the denial`;
  expect(await write(policy)).toContain(`line 2: ${text}`);
  expect(await warningOf('update', 'sys/policy/p', { policy })).toContain(text);
  expect((await done('sys/policies/trial/acl/p', { policy })).warnings).toContainEqual({
    line: 2,
    text: expect.stringContaining(text),
  });
});

it('does not warn where the path above a prefix is no object', async () => {
  const denied = ['v1', 'v2', 'v2/data', 'sys', 'sys/mounts', 'sys/policies/acl', 'identity/entity'];
  for (const path of denied) expect(await write(rule('*', 'read') + rule(`${path}/*`, 'deny'))).toBe('');
});

it('previews a further write as one without approval', async () => {
  const condition = held(LEADS, 'controlled_capabilities = ["patch"]');
  await write(rule('v2/data/a', 'patch', condition));
  expect(
    await done('sys/policies/trial/acl/p', { policy: rule('v2/data/a', 'patch update', condition) }),
  ).toMatchObject({
    changes: [{ gained: ['update'], loosened: [{ operations: ['update'], description: 'without approval' }] }],
  });
});

it('names missing groups and MFA methods, but nothing that the author may not see', async () => {
  await done('identity/mfa/method/totp', { issuer: 'bank', method_name: 'otp' });
  const groups = `group_names = ["leads", "Leads", ""] group_ids = ["${leads}", "a/../b.c"]`;
  const policy = rule('a', 'read', `${held(groups)} mfa_methods = ["otp", "opt"]`);
  expect((await write(policy)).match(/"[^"]*"(?= does not exist)/g)).toEqual(['"opt"', '"Leads"', '""', '"a/../b.c"']);
  expect(await write(policy + rule('*', 'read') + rule('v1/prod/*', 'deny'), author)).toBe('');
});

it('warns of a missing policy in an entity, a group and an agent', async () => {
  const { id } = await done('identity/entity/name/bot');
  const policies = ['default', 'Typo'];
  for (const [path, data] of [
    ['entity/name/bot', { policies }],
    ['group/name/own', { policies }],
    ['agent-registry/register', { display_name: 'bot', entity_id: id, ceiling_policies: policies }],
  ] as const)
    expect((await ask('update', `identity/${path}`, data)).warning).toMatch(/^policy "typo" does not exist[^"]*$/);
  expect(await warningOf('update', 'identity/group/name/own', { policies }, author)).toBe('');
  expect(await done('sys/dependents', { path: 'sys/policies/acl/typo' })).toMatchObject({ dependents: [{ count: 3 }] });
});

it('names the holders of a deleted policy to those who may read them', async () => {
  await done('identity/group/name/holders', { policies: ['p'] });
  expect(await warningOf('delete', 'sys/policy/P')).toContain('identity/group/name/holders');
  expect(await warningOf('delete', 'sys/policies/acl/p', {}, author)).toMatch(/holders\. Your policies do not let/);
});

it('names the policies that lose a renamed or deleted approver group', async () => {
  await write(rule('a', 'read', held(LEADS)));
  await done('sys/policy/by-id', { policy: rule('a', 'read', held(`group_ids = ["${leads}"]`)) });
  expect(await warningOf('update', `identity/group/id/${leads}`, { name: 'leads' })).toBe('');
  expect(await warningOf('update', `identity/group/id/${leads}`, { name: 'heads' })).toContain('policies (1): p.');
  expect(await warningOf('delete', 'identity/group/name/heads')).toContain('policies (1): by-id.');
});

it("checks a user's policies together with those of its groups, and hides what a rule denies", async () => {
  await done('sys/policy/guard', { policy: rule('v2/data/prod/*', 'deny') });
  await done('sys/policy/wide', { policy: rule('v2/*', 'read') });
  await done('sys/auth/userpass', { type: 'userpass' });
  await done('auth/userpass/users/ann', { password: 'pw', token_policies: ['wide'] });
  const { entity_id: id } = await done('auth/userpass/login/ann', { password: 'pw' });
  await done('identity/group/name/staff', { policies: ['guard'], member_entity_ids: [id] });
  expect(await findings()).toContain('auth/userpass/users/ann');
  const hidden = await findings(
    await tokenWith(rule('sys/checks', 'read sudo') + rule('sys/policies/acl/wide', 'deny')),
  );
  expect(hidden).toContain('may not see the details');
  expect(hidden).not.toContain('users/ann');
});

it('warns when a list of members adds some and drops others', async () => {
  const [a, b, c] = await Promise.all([1, 2, 3].map(async () => (await done('identity/entity')).id));
  const set = (ids: unknown[], token?: string): Promise<string> =>
    warningOf('update', 'identity/group/name/own', { member_entity_ids: ids }, token);
  expect(await set([a, b])).toBe('');
  expect(await set([c])).toContain('added 1 and removed 2');
  expect(await set([a], author)).toBe('');
  expect(await set([])).toBe('');
});

it('proposes no rule in place of an expired policy', async () => {
  await done('sys/policy/brief', { policy: rule('v1/a', 'read'), ttl: '1m' });
  const token = String((await done('auth/token/create', { policies: ['brief'] })).client_token);
  clock.offsetMs += 61_000;
  const { data } = await ask('update', 'sys/internal/explain', { path: 'v1/a' }, token);
  expect([data.grant, data.advice]).toEqual([undefined, expect.stringContaining('has expired')]);
});
