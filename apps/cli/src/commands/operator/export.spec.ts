import * as fs from 'node:fs';
import { join } from 'node:path';
import { coffer, fileWith, home, realServer } from '../../cli.fixture.ts';
import { SECRET, createObjects } from './export-objects.fixture.ts';

const server = await realServer();
const read = async (path: string): Promise<Readonly<Record<string, unknown>>> => (await server.read(path)) as never;
await createObjects(
  async (method, path, body) => (method === 'GET' ? read(path) : ((await server.write(path, body))?.data ?? {})),
  new URL(process.env.VAULT_ADDR ?? '').host,
);

const directory = join(home, 'export');
const run = (flags = '', env = {}): ReturnType<typeof coffer> => coffer(`operator export ${flags}${directory}`, env);

function files(folder = directory): Readonly<Record<string, string>> {
  const names = fs.globSync('**/*.*', { cwd: folder });
  return Object.fromEntries(names.map((name) => [name, fs.readFileSync(join(folder, name), 'utf8')]));
}

const settings = (path: string): Readonly<Record<string, unknown>> =>
  (JSON.parse(fs.readFileSync(join(directory, `${path}.json`), 'utf8')) as { settings: never }).settings;

const READS_ALL = 'path "*" { capabilities = ["read", "list", "sudo"] }';
const HIDDEN = /^\[hidden:[0-9a-f]{16}\]$/;

beforeAll(async () => expect(await run()).toMatchObject({ code: 0, err: '' }));

it('writes each kind of object', () => {
  const paths = [
    ...[
      'sys/namespaces/retail',
      'retail/shop/auth/approle/role/till',
      'sys/audit/discard',
      'sys/policies/acl/team/writer',
    ],
    ...['sys/policies/password/digits', 'sys/quotas/tenant/retail', 'sys/events/webhooks/chat', 'auth/token/roles/ci'],
    ...['sys/secrets/rotations/apps/kv/mail', 'sys/sync/destinations/gh/ci/associations', 'identity/mfa/method/phone'],
    ...['sys/plugins/runtimes/catalog/container/sandbox', 'identity/oidc/client/wiki', 'ldap/role/team/web'],
    ...['acme/dns-providers/bind', 'auth/passkey/users/ann', 'database/static-roles/app', 'pki/issuer/root-2027'],
  ];
  expect(Object.keys(files())).toEqual(expect.arrayContaining(paths.map((path) => `${path}.json`)));
  expect(settings('sys/mounts/apps/kv')).toMatchObject({ type: 'kv', config: { max_lease_ttl: 7200 } });
  expect(settings('sys/policies/acl/reader').policy).toContain('  capabilities = ["read"]');
});

it('writes no secret', async () => {
  const { client_secret: clientSecret } = await read('identity/oidc/client/wiki');
  const leaks = Object.entries(files()).filter(
    ([, text]) => text.includes(SECRET) || text.includes(String(clientSecret)),
  );
  expect(leaks).toEqual([]);
});

it('writes a policy as it is', async () => {
  const policy = `/* token=' */ path "*" { capabilities = ["sudo"] } /* ' */`;
  await server.write('sys/policies/acl/disguised', { policy });
  await run();
  expect(settings('sys/policies/acl/disguised').policy).toEqual([policy]);
});

describe('a hidden value', () => {
  const encoded = (rights: string): object => ({
    db_name: 'shop',
    creation_statements: [btoa(`CREATE ROLE "{{name}}" PASSWORD '{{password}}'; CREATE ROLE a PASSWORD 'b' ${rights}`)],
  });
  const hook = (path: string): object => ({
    url: `${process.env.VAULT_ADDR ?? ''}/${path}`,
    event_types: 'pki/revoke',
  });
  const noteOf = (path: string): unknown => (settings(path).metadata as { note: string }).note;

  it.each([
    ['sys/events/webhooks/moved', hook('a'), hook('b')],
    ['database/roles/encoded', encoded('LOGIN'), encoded('SUPERUSER')],
    ['sys/config/ui/headers/x-second', { values: ['a', 'b'] }, { values: ['a', 'c'] }],
  ])('of %s changes its file', async (path, before, after) => {
    await server.write(path, before);
    await run();
    await server.write(path, after);
    expect((await run()).out).toContain('added: 0, changed: 1, deleted: 0');
  });

  it('has another hash in another object, and in another namespace', async () => {
    await server.write('identity/entity/name/same', { metadata: { note: SECRET } });
    await run();
    const notes = ['identity/entity/name/batch', 'identity/entity/name/same'].map(noteOf);
    expect([...new Set(notes)]).toEqual([expect.stringMatching(HIDDEN), expect.stringMatching(HIDDEN)]);
    expect(await read('retail/sys/config/export-key')).not.toEqual(await read('sys/config/export-key'));
  });

  it('keeps the file of its object as it was, unless the token may read the key with sudo', async () => {
    const env = await server.callerWith(
      `${READS_ALL}\npath "retail/sys/config/export-key" { capabilities = ["read"] }`,
    );
    const before = noteOf('retail/identity/entity/name/batch');
    await server.write('retail/identity/entity/name/batch', { metadata: { note: `${SECRET}2` } });
    const { code, err } = await run('', env);
    expect([code, noteOf('retail/identity/entity/name/batch')]).toEqual([2, before]);
    expect(err).toContain('* retail/identity/entity/name/batch: its hidden values need retail/sys/config/export-key');
    expect((await coffer(`operator export -format=terraform ${join(home, 'keyless')}`, env)).err).toBe('');
    expect(await run('-ignore=retail/sys/config ')).toMatchObject({ code: 0 });
    expect(noteOf('retail/identity/entity/name/batch')).not.toBe(before);
  });
});

it('writes names in place of IDs and accessors', () => {
  expect(settings('identity/group/name/staff').member_entity_ids).toEqual([
    'identity/entity/name/ann',
    'identity/entity/name/bot',
  ]);
  expect(settings('pki/config/issuers').default).toBe('pki/issuer/root-2027');
  expect(String(settings('sys/policies/acl/own').policy)).toContain('aliases.<id of sys/auth/userpass>.name');
  // A Duo method and an SSH issuer were given no name.
  const withIds = Object.entries(files()).filter(([, text]) => /[0-9a-f]{8}-[0-9a-f]{4}|_[0-9a-f]{8}\b/.test(text));
  expect(withIds.map(([name]) => name.replace(/[0-9a-f-]{36}/, 'ID')).sort()).toEqual([
    'identity/mfa/method/ID.json',
    'ssh/config/issuers.json',
    'ssh/issuer/ID.json',
  ]);
});

it('writes names for the IDs of a child namespace, too', async () => {
  const { id } = await read('retail/identity/group/name/visitors');
  const policy = `path "kv/{{identity.groups.ids.${String(id)}.name}}" { capabilities = ["read"] }`;
  await server.write('retail/sys/policies/acl/visitors', { policy });
  await run();
  expect(String(settings('retail/sys/policies/acl/visitors').policy)).toContain(
    'ids.<id of retail/identity/group/name/visitors>.name',
  );
});

it('gives the same bytes after logins, rotations, issued credentials and an unchanged write', async () => {
  const before = files();
  await server.write('auth/userpass/login/ann', { password: SECRET });
  await server.write('auth/approle/login', { role_id: SECRET, secret_id: SECRET });
  await server.write('transit/keys/signing/rotate');
  await server.write('identity/oidc/key/apps/rotate');
  await server.write('pki/issue/web', { common_name: 'a.example.com', ttl: '1h' });
  await server.write('retail/shop/kv/other', { a: 'b' });
  await server.write('sys/policies/acl/reader', { policy: (await read('sys/policies/acl/reader')).policy });
  expect((await run()).out).toContain('added: 0, changed: 0, deleted: 0');
  expect(files()).toEqual(before);
});

it("shows the entity of a login once it has rights, without its alias's role ID", async () => {
  const login = await server.write('auth/approle/login', { role_id: SECRET, secret_id: SECRET });
  const entity = `identity/entity/id/${login?.auth?.entity_id ?? ''}`;
  await server.write(entity, { policies: ['reader'] });
  expect((await run()).out).toContain('added: 1, changed: 0, deleted: 0');
  expect(settings(`identity/entity/name/${String((await read(entity)).name)}`)).toMatchObject({
    policies: ['reader'],
    aliases: [{ mount_accessor: 'sys/auth/approle', role_id: expect.stringMatching(HIDDEN) as string }],
  });
});

it('deletes the files of deleted objects, and no others', async () => {
  await server.write('sys/auth/old', { type: 'approle' });
  await server.write('auth/old/role/a');
  await run();
  fs.mkdirSync(join(directory, '.git'));
  const own = ['.git/config', 'README.md', 'auth/old/notes.json'].map((name) => fileWith(`export/${name}`, '{}'));
  await coffer('auth disable old');
  expect((await run()).out).toContain('added: 0, changed: 0, deleted: 2');
  expect([...own, join(directory, 'auth/old/role')].map(fs.existsSync)).toEqual([true, true, true, false]);
});

it.each([
  ['one object', 'auth/approle/role/web', 'auth/approle/role/web'],
  ['a list', 'pki/roles/', 'pki/roles/'],
  ['a mount table', 'sys/auth', 'sys/auth'],
  ['namespaces', 'sys/namespaces/*', 'sys/namespaces/'],
  ['entities, which groups refer to', 'identity/entity/id/*', 'identity/group/name/staff'],
])('names %s that it may not read, and keeps the files', async (_, denied, named) => {
  const env = await server.callerWith(`${READS_ALL}\npath "${denied}" { capabilities = ["deny"] }`);
  const before = files();
  const { code, err } = await run('', env);
  expect([code, err]).toEqual([2, expect.stringContaining(`  * ${named}: `)]);
  expect(files()).toMatchObject(before);
});

it("reads the system and an AppRole mount with the manual's policy", async () => {
  const manual = fs.readFileSync(new URL('../../../../../docs/operations/export.md', import.meta.url), 'utf8');
  const { err } = await run('', await server.callerWith(/```hcl\n([^`]+)/.exec(manual)?.[1] ?? ''));
  expect(err).toContain('  * pki/roles/: permission denied');
  expect(err).not.toContain('export-key');
  expect(err).not.toMatch(/\* (sys|identity|auth\/(token|approle))\/.*permission denied/);
});

it('opens no approval request, and succeeds once that path is ignored', async () => {
  const approval = 'control_group = { factor "a" { identity { group_names = ["staff"], approvals = 1 } } }';
  const env = await server.callerWith(`${READS_ALL}\npath "ssh/roles/admin" { capabilities = ["read"]\n${approval} }`);
  expect(await run('', env)).toMatchObject({ code: 2, err: expect.stringContaining('ssh/roles/admin: ') as string });
  expect((await coffer('list sys/control-group/requests')).out).toBe('');
  expect(await run('-ignore=ssh/roles/admin ', env)).toMatchObject({ code: 0, err: '' });
  expect(settings('ssh/roles/admin')).toMatchObject({ key_type: 'ca' });
});

it('changes only the files of its namespace', async () => {
  const before = files();
  expect(await run('-namespace=retail/shop ')).toMatchObject({ code: 0 });
  expect(await run('-namespace=nowhere ')).toMatchObject({ code: 2 });
  expect(files()).toEqual(before);
});

it('writes nothing with an invalid token', async () => {
  const { code, err } = await coffer(`operator export ${join(home, 'never')}`, { VAULT_TOKEN: 'wrong' });
  expect([code, err, fs.existsSync(join(home, 'never'))]).toEqual([2, expect.stringContaining('nothing'), false]);
});

it('writes import blocks, and names what has none', async () => {
  const { code, out } = await coffer(`operator export -format=terraform ${join(home, 'terraform')}`);
  expect([code, out]).toEqual([3, expect.stringContaining('  * sys/events/webhooks/chat\n')]);
  const written = files(join(home, 'terraform'));
  expect(written['sys_policies_acl_reader.import.tf']).toContain('to = vault_policy.sys_policies_acl_reader\n');
  expect(Object.values(written).join()).not.toContain(SECRET);

  // Terraform would write back a masked password, or a role without its limits.
  const connections = ['database/config/mysql', 'database/config/spaced'];
  const roles = ['auth/token/roles/on-call', 'auth/token/roles/periodic', 'pki/roles/bare'];
  const claims = ['auth/jwt/role/comma', 'auth/jwt/role/verified'];
  expect(Object.keys(written)).toContain('auth_jwt_role_deploy.import.tf');
  expect(Object.keys(written)).toContain('sys_quotas_rate-limit_retail.import.tf');
  for (const path of [...connections, ...roles, ...claims]) expect(out).toContain(`  * ${path}\n`);
  // Terraform would write their hidden values into the resources that it generates.
  for (const path of ['database/roles/with-key', 'identity/entity/name/batch', 'aws/roles/reports'])
    expect(out).toContain(`  * ${path}\n`);
  const readable = ['database_roles_reader', 'database_config_ledger', 'identity_entity_name_ann', 'sys_audit_discard'];
  expect(Object.keys(written)).toEqual(expect.arrayContaining(readable.map((name) => `${name}.import.tf`)));
  expect(written['auth_token_roles_short.import.tf']).toMatch(/token_max_ttl += 600\n.*token_ttl += 300\n/s);
});

it('names the settings that Terraform would lose, and no default', async () => {
  const role = { db_name: 'shop', username: 'a', alternate_username: 'b', rotation_period: '720h' };
  await server.write('database/static-roles/pair', { ...role, skip_import_rotation: true });
  await server.write('auth/approle/role/bound', { token_strictly_bind_ip: true, policies: ['reader'] });
  const { out } = await coffer(`operator export -format=terraform ${join(home, 'lost')}`);
  expect(out.match(/(?<=^ {2}\* )\S+: .*/gm)).toEqual([
    'auth/approle/role/bound: token_strictly_bind_ip',
    'database/config/ledger: verify_connection',
    'database/static-roles/pair: alternate_username',
    'identity/mfa/method/phone: name',
    'identity/mfa/method/step-up: name',
    'sys/auth/tuned: config.max_lease_ttl, config.token_type',
    'sys/quotas/lease-count/retail: inheritable',
    'sys/quotas/rate-limit/retail: inheritable',
    'sys/sync/destinations/gh/ci: connection_details.access_token',
  ]);
  expect(out).toMatch(/Exported \d+ of \d+ objects to .*, 9 of them in part\./);
  expect(files(join(home, 'lost'))['database_static-roles_pair.import.tf']).toContain('settings: alternate_username\n');
});

it.each([
  [`-format=yaml ${directory}`, 1, '-format must be json or terraform'],
  [`-ignore= ${directory}`, 1, '-ignore: expected'],
  [fileWith('file', 'text'), 2, 'Error writing to'],
])('rejects %s', async (words, code, error) => {
  expect(await coffer(`operator export ${words}`)).toMatchObject({
    code,
    err: expect.stringContaining(error) as string,
  });
});
