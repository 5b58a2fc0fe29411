/* An approver of a token request sees the token's real policies and lifetime, and no more than that is issued. */
import { TestServer } from './test-server.fixture.ts';

const server = await TestServer.start();
afterAll(() => server.stop());

const APPROVAL = 'control_group = { factor "f" { identity { group_names = ["leads"] } } }';
const HOUR = 3600;

await server.write('sys/namespaces/team');
await server.write('team/auth/token/roles/person', { allowed_entity_aliases: '*', orphan: true });
await server.write('team/sys/policies/acl/prod', { policy: 'path "kv/prod" { capabilities = ["read"] }' });
beforeEach(() => server.write('team/sys/auth/token/tune', { default_lease_ttl: '1h', max_lease_ttl: '8h' }));

async function person(name: string, policy: string) {
  await server.write(`team/sys/policies/acl/${name}`, { policy });
  const { auth } = await server.write('team/auth/token/create/person', { entity_alias: name, policies: [name] });
  return { token: auth.client_token, entityId: auth.entity_id };
}

const mayCreate = (capabilities: string): string =>
  `path "auth/token/create*" {\ncapabilities = [${capabilities}]\n${APPROVAL}\n}`;
const lead = await person('lead', 'path "sys/control-group/authorize" { capabilities = ["update"] }');
await server.write('team/identity/group/name/leads', { member_entity_ids: [lead.entityId] });

/** Sends a request, and has it reviewed and approved. */
async function approved({ token }: { readonly token: string }, route: string, body: object = {}) {
  const held = (await server.write(`team/auth/token/${route}`, body, token)).wrap_info;
  const { accessor } = held;
  const review = (await server.write('team/sys/control-group/review', { accessor }, lead.token)).data;
  await server.write('team/sys/control-group/authorize', { accessor }, lead.token);
  return { review, collect: () => server.write('team/sys/wrapping/unwrap', {}, held.token) };
}

it("shows a role's token, whatever the client's defaults say, and issues just that", async () => {
  await server.write('team/auth/token/roles/deploy', {
    allowed_policies: 'prod',
    renewable: false,
    orphan: true,
    token_explicit_max_ttl: '30m',
    token_num_uses: 5,
  });
  const ann = await person('ann', mayCreate('"update"'));
  const { review, collect } = await approved(ann, 'create/deploy', { ttl: '0s', renewable: true });
  const terms = { policies: ['default', 'prod'], renewable: false, orphan: true, num_uses: 5 };
  expect(review).toMatchObject({ token: { ...terms, ttl: 1800, max_ttl: 1800, delegated: true } });
  expect((await collect()).auth).toMatchObject({ ...terms, lease_duration: 1800 });
});

it("shows a role's default and maximum TTL", async () => {
  await server.write('team/auth/token/roles/deploy-briefly', { token_ttl: '30m', token_max_ttl: '2h' });
  const dee = await person('dee-briefly', mayCreate('"update"'));
  const { review, collect } = await approved(dee, 'create/deploy-briefly', {});
  expect(review).toMatchObject({ token: { ttl: 1800, max_ttl: 2 * HOUR } });
  expect((await collect()).auth).toMatchObject({ lease_duration: 1800 });
});

it("shows inherited policies, those of the entity, and the mount's TTL limit", async () => {
  const bob = await person('bob', mayCreate('"update"'));
  await server.write(`team/identity/entity/id/${bob.entityId}`, { policies: ['prod'] });
  const { review, collect } = await approved(bob, 'create', { ttl: '100h' });
  const policies = { policies: ['bob', 'default'], identity_policies: ['prod'] };
  expect(review).toMatchObject({ token: { ...policies, ttl: 8 * HOUR, max_ttl: 8 * HOUR, delegated: false } });
  expect((await collect()).auth).toMatchObject({ token_policies: policies.policies, lease_duration: 8 * HOUR });
});

it('shows that sudo creates a periodic token without an end', async () => {
  const cy = await person('cy', mayCreate('"update", "sudo"'));
  const { review, collect } = await approved(cy, 'create-orphan', { policies: ['prod'], period: '2h' });
  expect(review).toMatchObject({ token: { ttl: 2 * HOUR, period: 2 * HOUR, max_ttl: 0, delegated: true } });
  expect((await collect()).auth).toMatchObject({ policies: ['default', 'prod'] });
});

it('creates no entity before the approval', async () => {
  const dee = await person('dee', mayCreate('"update"'));
  const aliases = async () => (await server.must({ path: 'team/identity/entity-alias/id?list=true' })).data.keys;
  const before = await aliases();
  const { collect } = await approved(dee, 'create/person', { entity_alias: 'newcomer' });
  expect(await aliases()).toEqual(before);
  expect((await collect()).auth.entity_id).not.toBe(dee.entityId);
});

it.each<[string, (entityId: string) => readonly [string, object]]>([
  ['ttl', () => ['sys/auth/token/tune', { default_lease_ttl: '2h' }]],
  ['max_ttl', () => ['sys/auth/token/tune', { max_lease_ttl: '9h' }]],
  ['identity_policies', (id) => [`identity/entity/id/${id}`, { policies: ['prod'] }]],
])('issues nothing if %s has grown since, until it is approved again', async (field, change) => {
  const requester = await person(`grown-${field}`, mayCreate('"update"'));
  const { collect } = await approved(requester, 'create');
  const [path, body] = change(requester.entityId);
  await server.write(`team/${path}`, body);
  await expect(collect()).rejects.toThrow(new RegExp(`400 .*out of date.* ${field}:`));
  expect((await (await approved(requester, 'create')).collect()).auth.entity_id).toBe(requester.entityId);
});

it('issues a token whose TTL has shrunk since', async () => {
  const { collect } = await approved(await person('eve', mayCreate('"update"')), 'create');
  await server.write('team/sys/auth/token/tune', { default_lease_ttl: '10m' });
  expect((await collect()).auth).toMatchObject({ lease_duration: 600 });
});

it('issues nothing for a request that showed no token, because it would have failed', async () => {
  const fay = await person('fay', mayCreate('"update"'));
  const { review, collect } = await approved(fay, 'create', { policies: ['prod'] });
  expect(review).toMatchObject({ token: null, outdated: true });
  await server.write('team/sys/policies/acl/fay', { policy: mayCreate('"update", "sudo"') });
  await expect(collect()).rejects.toThrow('out of date');
});
