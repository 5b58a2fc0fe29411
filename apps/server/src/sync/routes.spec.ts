import { generateKeyPairSync } from 'node:crypto';
import { BY_KEY, HOUR_MS, SyncWorld } from './sync-world.fixture.ts';

const READ_ALL = 'path "kv/data/*" { capabilities = ["read"] }\n';

let world: SyncWorld;
beforeEach(async () => {
  world = await SyncWorld.start('gh');
  await world.put('app', { a: '1' });
});
afterEach(() => world.close());

const errorOf = async (...request: Parameters<SyncWorld['call']>) => {
  const { status, errors } = await world.call(...request);
  return `${String(status)} ${String(errors)}`;
};

describe('syncing a secret counts as reading it', () => {
  it.each([
    ['deny', 'capabilities = ["deny"]'],
    ['a missing capability', 'capabilities = ["update"]'],
    ['MFA', 'capabilities = ["read"] mfa_methods = ["totp"]'],
    ['wrapping', 'capabilities = ["read"] min_wrapping_ttl = "1s"'],
    ['a pinned version', 'capabilities = ["read"] required_parameters = ["version"]'],
    [
      'a control group',
      'capabilities = ["read"] control_group { factor "f" { identity { group_names = ["g"] approvals = 1 } } }',
    ],
  ])('so %s prevents setting it, a preview, and any change of its destination', async (_, rule) => {
    const token = await world.tokenWith(`${READ_ALL}path "kv/data/app" { ${rule} }`);
    await world.put('open', { a: '2' });
    const change = () => world.call(world.path, { access_token: 'mine' }, 'update', token);
    expect([(await world.association('set', 'open', {}, token)).status, (await change()).status]).toEqual([200, 200]);
    for (const action of ['set', 'preview'] as const)
      expect((await world.association(action, 'app', {}, token)).status).toBe(403);
    expect(world.store.values).toEqual({ 'open-a': '2' });
    await world.association('set', 'app');
    expect((await change()).status).toBe(403);
  });

  it('and no status shows a denied secret', async () => {
    await world.association('set', 'app');
    await world.sync('open', { a: '2' });
    const token = await world.tokenWith('path "kv/data/app" { capabilities = ["deny"] }');
    expect(await world.rows(token)).toMatchObject([{ secret_name: 'open' }]);
    expect((await world.must('sys/sync/associations/', {}, 'list', token)).data.keys).toEqual(['kv/open']);
    expect((await world.call(world.path, { purge: true }, 'delete', token)).status).toBe(403);
    for (const mount of ['kv', (await world.rows())[0]?.accessor ?? ''])
      expect((await world.call(`sys/sync/associations/${mount}/app`, {}, 'read', token)).status).toBe(403);
  });

  it('and follows a renamed mount, which cannot take it out of the namespace', async () => {
    await world.association('set', 'app');
    await world.must('sys/namespaces/team');
    await world.must('sys/remount', { from: 'kv', to: 'renamed' });
    const move = { from: 'renamed', to: 'team/kv' };
    expect(await errorOf('sys/remount', move)).toMatch(/400 .*keep_remote=true/);
    await world.must('renamed/data/app', { data: { a: 'renamed' } });
    await world.association('remove', 'app', { mount: 'renamed', keep_remote: true });
    await world.must('sys/remount', move);
    await world.must('team/kv/data/app', { data: { a: 'moved' } });
    await world.pass(HOUR_MS);
    expect(world.store.values).toEqual({ 'app-a': 'renamed' });
  });
});

it('applies a list of allowed ports that is sent without disable_strict_networking', async () => {
  const optionsAfter = async (sent: object) => (await world.must(world.path, { ...sent })).data.options;
  const open = { disable_strict_networking: true };
  expect(await optionsAfter(open)).toMatchObject(open);
  expect(await optionsAfter({ granularity: 'secret-key', allowed_ports: [] })).toMatchObject(open);
  expect(await optionsAfter({ allowed_ports: [443] })).not.toMatchObject(open);
});

describe('credentials', () => {
  const elsewhere = { enterprise_url: 'https://git.example.com' };

  it('are masked, and do not follow a new address', async () => {
    const { data } = await world.must(world.path, { access_token: 'hunter2' });
    expect(data.connection_details).toEqual({ access_token: '*****' });
    expect(await errorOf(world.path, elsewhere, 'patch', await world.tokenWith(''))).toMatch(/must be sent again/);
  });

  it('of a federated identity stay within Azure', async () => {
    const token = await world.tokenWith('');
    const write = (uri: string) =>
      errorOf(
        'sys/sync/destinations/azure-kv/a',
        { identity_token_audience: 'a', key_vault_uri: uri },
        'update',
        token,
      );
    expect(await write('https://example.com#.vault.azure.net')).toMatch(/^400 .*outside the cloud/);
    expect(await write('https://prod.vault.azure.net/')).toMatch(/^200/);
  });

  it("of a GitHub App go only to the app's server, for those who may read the app", async () => {
    const app = 'sys/sync/github-apps/ci';
    const pem = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ type: 'pkcs1', format: 'pem' });
    expect((await world.must(app, { app_id: 7, private_key: pem })).data.private_key).toBe('*****');
    const denied = await world.tokenWith(`path "${app}" { capabilities = ["deny"] }`);
    expect(await errorOf(world.path, { app_name: 'ci' }, 'update', denied)).toMatch(/^403/);
    const token = await world.tokenWith('');
    expect(await errorOf(app, elsewhere, 'update', token)).toMatch(/private_key must be sent again/);
    expect(await errorOf(world.path, { app_name: 'ci', ...elsewhere }, 'update', token)).toMatch(/another server/);
    await world.must(world.path, { app_name: 'ci' }, 'update', token);
    expect(await errorOf(app, {}, 'delete')).toMatch(/still use the app: gh\/prod/);
  });

  it("and addresses of the node are not a tenant's, who gets identity tokens", async () => {
    const path = 'team/sys/sync/destinations/aws-sm/prod';
    await world.must('sys/namespaces/team');
    await world.must('sys/config/internal-addresses', { allowed_in_namespaces: '10.1.0.0/16' });
    expect(await errorOf(path, { allowed_ipv4_addresses: '10.0.0.0/8' })).toMatch(/not allowed in namespaces/);
    await world.must(path, { ...BY_KEY, disable_strict_networking: true, identity_token_audience: 'sts' });
    await world.must('team/sys/mounts/kv', { type: 'kv-v2' });
    await world.must('team/kv/data/app', { data: { a: '1' } });
    await world.must(`${path}/associations/set`, { mount: 'kv', secret_name: 'app' });
    expect(world.other.access).toMatchObject({ allowedAddresses: ['10.1.0.0/16'], nodeIdentity: 'never' });
    const [, claims = ''] = (await world.other.access?.identityToken?.())?.split('.') ?? [];
    const { iss, ...rest } = JSON.parse(Buffer.from(claims, 'base64url').toString()) as { iss: string };
    expect(rest).toMatchObject({ sub: 'secrets-sync:team:aws-sm:prod', aud: ['sts'] });
    const discovery = 'team/identity/oidc/secrets-sync/.well-known/openid-configuration';
    expect(await world.must(discovery, {}, 'read', '')).toMatchObject({ issuer: iss });
  });
});

it('lists destinations and associations as Vault does, and in pages', async () => {
  for (const name of ['app', 'team/db']) await world.sync(name, { a: '1' });
  const read = async (path: string, query = {}) =>
    (await world.must(path, query, path.endsWith('/') ? 'list' : 'read')).data;
  const listed = { keys: ['gh/'], key_info: { 'gh/': ['prod'] }, total_destinations: 1 };
  expect(await read('sys/sync/destinations/')).toEqual(listed);
  expect(await read('sys/sync/destinations/gh/')).toEqual({ keys: ['prod'], total_destinations: 1 });
  expect(await read('sys/sync/associations/')).toMatchObject({ keys: ['kv/app', 'kv/team/db'], total_associations: 2 });
  const found = await read('sys/sync/associations/kv/team/db');
  expect(found.associated_destinations).toMatchObject({ 'gh/prod': { type: 'gh', sync_status: 'SYNCED' } });
  expect(await read('sys/sync/associations/destinations', { mount: 'kv/', secret_name: 'team/db' })).toEqual(found);
  const { next } = await read(`${world.path}/associations`, { limit: 1 });
  const last = await read(`${world.path}/associations`, { limit: 1, after: next });
  expect([Object.values(last.associated_secrets), last.next]).toMatchObject([[{ secret_name: 'team/db' }], null]);
});

it('names the field of bad input, and stores nothing', async () => {
  await world.association('set', 'app');
  await world.must('sys/mounts/v1', { type: 'kv' });
  const set = `${world.path}/associations/set`;
  const cases: [string, string, unknown][] = [
    [world.path, 'granularity', 'all'],
    [world.path, 'secret_name_template', '{{'],
    [world.path, 'secret_name_template', '{{.Nothing}}'],
    [world.path, 'secret_name_template', '{{random 5}}'],
    [world.path, 'allowed_ports', '70000'],
    [world.path, 'allowed_ipv4_addresses', 'host'],
    [world.path, 'access_token', '*****'],
    [world.path, 'repository_name', 'another'],
    [world.path, 'app_name', 'missing'],
    ['sys/sync/github-apps/ci', 'app_id', 0],
    ['sys/sync/github-apps/ci', 'private_key', 'text'],
    ['sys/sync/config', 'queue_capacity', -1],
    ...['', 'missing', 'v1', 'sys', 'kv/data'].map((value): [string, string, unknown] => [set, 'mount', value]),
    ...['', 'missing', 'app/', '/app', 'x/../app', 'a\n', 'a'.repeat(600)].map((value): [string, string, unknown] => [
      set,
      'secret_name',
      value,
    ]),
  ];
  const index = world.backend.appliedIndex();
  for (const [path, name, value] of cases)
    expect(await errorOf(path, { mount: 'kv', secret_name: 'app', app_id: 1, [name]: value })).toMatch(`400 ${name}`);
  expect(await errorOf(set, { mount: 'kv', secret_name: '\ud800' })).toMatch('non-printable');
  expect(world.backend.appliedIndex()).toBe(index);
});
