/* Spellings of an address on a whole node. libs/core/identity/src/addresses.spec.ts has the rules of matching. */
import { generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { eventually } from '@coffer/testing';
import { askedNode } from './asked-node.fixture.ts';
import type { Data } from './whole-node.fixture.ts';

const { ask, done, tokenWith, close } = await askedNode();
afterAll(close);

const { publicKey, privateKey } = generateKeyPairSync('ed25519');
const pem = publicKey.export({ type: 'spki', format: 'pem' });
await done('sys/auth/sso', { type: 'jwt' });
await done('auth/sso/config', { jwt_validation_pubkeys: [pem], jwt_supported_algs: ['EdDSA'] });
await done('auth/sso/role/staff', { role_type: 'jwt', user_claim: 'email', bound_audiences: ['coffer'] });
const accessor = String((await done('sys/auth/sso', {}, 'read')).accessor);

function logIn(email: string): ReturnType<typeof ask> {
  const claims = { email, aud: 'coffer', nbf: 1, exp: 4_000_000_000 };
  const parts = [{ alg: 'EdDSA' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'));
  const signature = sign(null, Buffer.from(parts.join('.')), privateKey).toString('base64url');
  return ask('update', 'auth/sso/login', { role: 'staff', jwt: [...parts, signature].join('.') }, '');
}

async function tokenOf(email: string): Promise<string> {
  const { data, errors } = await logIn(email);
  expect(errors).toBe('');
  return String(data.client_token);
}

const isValid = async (token: string): Promise<boolean> =>
  (await ask('read', 'auth/token/lookup-self', {}, token)).status === 200;
const remove = (name: string, data: Data = {}, token?: string): ReturnType<typeof ask> =>
  ask('update', 'sys/access/remove', { name, dry_run: false, ...data }, token);

/** An import keeps the duplicates of its source. */
async function imported(name: string): Promise<string> {
  const id = randomUUID();
  await done('identity/entity/import', { id, aliases: [{ name, mount_accessor: accessor }] });
  return id;
}

it('removes a person by another spelling than that of their login', async () => {
  const token = await tokenOf('Lou.Park@Example.com');
  expect((await remove('sso/lou.park@example.com')).data.removed).toBe(true);
  expect(await isValid(token)).toBe(false);
  expect((await logIn('LOU.PARK@example.com')).status).toBe(400);
});

it('fills a policy template with the stored spelling, whichever logs in', async () => {
  const id = await imported('Kim.Ray@Example.com');
  const policy = `path "home/{{identity.entity.aliases.${accessor}.name}}" { capabilities = ["read"] }`;
  await done('sys/policies/acl/home', { policy });
  await done(`identity/entity/id/${id}`, { policies: ['home'] });
  const token = await tokenOf('kim.ray@example.com');
  const { data } = await ask('update', 'sys/capabilities-self', { paths: ['home/Kim.Ray@Example.com'] }, token);
  expect(data.capabilities).toEqual(['read']);
});

it('rejects an import of an address that has logged in here', async () => {
  await tokenOf('Max@example.com');
  await expect(imported('max@example.com')).rejects.toThrow('already belongs to the entity');
});

it('keeps role IDs apart that look like one address', async () => {
  await done('sys/auth/approle', { type: 'approle' });
  const entityIds = new Set<unknown>();
  for (const [role, roleId] of Object.entries({ one: 'CI@example.com', other: 'ci@example.com' })) {
    await done(`auth/approle/role/${role}`, { role_id: roleId });
    const { secret_id: secretId } = await done(`auth/approle/role/${role}/secret-id`);
    entityIds.add((await done('auth/approle/login', { role_id: roleId, secret_id: secretId })).entity_id);
    await done(`auth/approle/role/${role}`, {}, 'delete');
  }
  expect(entityIds.size).toBe(2);
});

it('blocks the tokens of a duplicate while the other entity is disabled', async () => {
  const id = await imported('ned@example.com');
  await imported('Ned@example.com');
  const token = await tokenOf('Ned@example.com');
  for (const disabled of [false, true, false]) {
    await done(`identity/entity/id/${id}`, { disabled });
    expect(await isValid(token)).toBe(!disabled);
  }
});

it('revokes the leases of a duplicate when the other entity is disabled', async () => {
  await done('sys/mounts/ssh', { type: 'ssh' });
  await done('ssh/roles/otp', { key_type: 'otp', default_user: 'app', cidr_list: '192.0.2.0/24' });
  await done('sys/policies/acl/otp', { policy: 'path "ssh/creds/otp" { capabilities = ["update"] }' });
  const id = await imported('pat@example.com');
  await done(`identity/entity/id/${await imported('Pat@example.com')}`, { policies: ['otp'] });
  await ask('update', 'ssh/creds/otp', { ip: '192.0.2.1' }, await tokenOf('Pat@example.com'));
  const hasLease = async (): Promise<boolean> => (await ask('list', 'sys/leases/lookup/ssh/creds/otp/')).status === 200;
  expect(await hasLease()).toBe(true);
  await done(`identity/entity/id/${id}`, { disabled: true });
  await eventually('the revocation', async () => !(await hasLease()));
});

it('names duplicates in a review, and removes them all', async () => {
  const ids = [await imported('ann@example.com'), await imported('Ann@example.com')];
  const tokens = [await tokenOf('ann@example.com'), await tokenOf('Ann@example.com')];
  await done('identity/group/name/team', { member_entity_ids: ids });
  const review = await done('sys/access/of', { name: 'sso/ANN@example.com' }, 'read');
  expect(ids.filter((id) => id === review.entity_id || String(review.unknown).includes(id))).toEqual(ids);

  const { fingerprint } = (await remove('sso/ann@example.com', { dry_run: true })).data;
  expect((await remove('sso/ann@example.com', { fingerprint })).data.removed).toBe(true);
  expect((await remove('sso/ann@example.com', { fingerprint })).data).toMatchObject({ removed: true, access: [] });
  for (const id of ids) {
    expect(await done(`identity/entity/id/${id}`, {}, 'read')).toMatchObject({ disabled: true, group_ids: [] });
    await done(`identity/entity/id/${id}`, { disabled: false });
  }
  for (const token of tokens) expect(await isValid(token)).toBe(false);
});

describe('the fingerprint of a user who never logged in', () => {
  beforeAll(() => done('sys/auth/userpass', { type: 'userpass' }));

  async function previewed(name: string): Promise<unknown> {
    await done(`auth/userpass/users/${name}`, { password: 'p' });
    return (await remove(`userpass/${name}`, { dry_run: true })).data.fingerprint;
  }

  it.each([
    ['bo', ''],
    ['cy', 'path "auth/userpass/users/*" { capabilities = ["delete"] }'],
  ])('still holds after a removal of %s that could not disable the entity', async (name, rule) => {
    const fingerprint = await previewed(name);
    const token = await tokenWith(`path "sys/access/remove" { capabilities = ["update", "sudo"] }
      path "identity/entity-alias" { capabilities = ["update"] }
      ${rule}`);
    expect((await remove(`userpass/${name}`, { fingerprint }, token)).data.removed).toBe(false);
    for (let run = 0; run < 2; run++)
      expect((await remove(`userpass/${name}`, { fingerprint })).data.removed).toBe(true);
  });

  it("fails once the name stands for somebody else's entity", async () => {
    const fingerprint = await previewed('di');
    const mount = await done('sys/auth/userpass', {}, 'read');
    const alias = { name: 'di', mount_accessor: mount.accessor, canonical_id: await imported('eve@example.com') };
    await done('identity/entity-alias', alias);
    expect((await remove('userpass/di', { fingerprint })).errors).toContain('preview it again');
  });
});
