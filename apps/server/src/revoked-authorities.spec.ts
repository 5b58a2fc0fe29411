/* A CA that its parent has revoked stops issuing, whichever mounts and namespaces the two are in. */
import type { DependentsReport } from '@coffer/core-api';
import { SyncWorld } from './sync/sync-world.fixture.ts';

type Texts = Readonly<Record<string, string>>;

const EC = { key_type: 'ec' };
const STOPPED = /was revoked by the CA that signed it.*config\/issuers/;

let world: SyncWorld;
let root: Texts;

const write = async (path: string, data = {}): Promise<Texts> => (await world.must(path, data)).data as Texts;
const revoke = (mount: string, { serial_number }: Texts, token?: string) =>
  world.must(`${mount}/revoke`, { serial_number }, 'update', token);

async function enable(mount: string): Promise<void> {
  await world.must(mount.replace(/\w+$/, 'sys/mounts/$&'), { type: 'pki' });
  await world.must(`${mount}/roles/web`, { allow_any_name: true, ttl: '1m', ...EC });
}

/** Has `parent` sign a new CA for `mount`, which imports only that certificate, as with Terraform. */
async function addCa(mount: string, parent: string, key = 'internal'): Promise<Texts> {
  const subject = { common_name: `CA of ${mount}` };
  const { csr = '' } = await write(
    `${mount}/intermediate/generate/${key}`,
    key === 'internal' ? { ...subject, ...EC } : subject,
  );
  const signed = await write(`${parent}/root/sign-intermediate`, { csr, ...subject, ttl: '30m' });
  const { data } = await world.must(`${mount}/intermediate/set-signed`, { certificate: signed.certificate });
  const [id = ''] = data.imported_issuers as string[];
  return { ...signed, csr, id };
}

async function newCa(mount: string, parent: string): Promise<Texts> {
  await enable(mount);
  return addCa(mount, parent);
}

/** Returns those of the mounts that issue a certificate. */
async function issuing(...mounts: readonly string[]): Promise<readonly string[]> {
  const found: string[] = [];
  for (const mount of mounts) {
    const { status, errors } = await world.call(`${mount}/issue/web`, { common_name: 'example.com' });
    if (status === 200) found.push(mount);
    else expect([status, errors]).toEqual([400, [expect.stringMatching(STOPPED)]]);
  }
  return found;
}

async function dependentsOf(path: string, data: object, token?: string) {
  const reply = await world.must('sys/dependents', { path, operation: 'update', data }, 'update', token);
  const { dependents, dependents_unknown: unknown } = reply.data as unknown as DependentsReport;
  expect(unknown).toBe('');
  return dependents.map(({ type, names, hidden }) => [type, ...names, ...(hidden ? ['+hidden'] : [])]);
}

beforeEach(async () => {
  world = await SyncWorld.start();
  await world.must('sys/namespaces/team');
  await enable('pki');
  root = await write('pki/root/generate/internal', { common_name: 'Root', ...EC });
});
afterEach(() => world.close());

it('stops the CA and those below it on every path, and names them first', async () => {
  const a = await newCa('a', 'pki');
  const b = await newCa('team/b', 'a');
  const c = await newCa('c', 'team/b');
  await newCa('other', 'pki');
  const { serial_number } = a;
  expect(await dependentsOf('pki/revoke', { certificate: a.certificate })).toEqual([
    ['issuer', `a/issuer/${a.id}`, `c/issuer/${c.id}`, `team/b/issuer/${b.id}`],
    ['role', 'a/roles/web', 'c/roles/web', 'team/b/roles/web'],
  ]);
  expect(await issuing('a', 'team/b', 'c')).toHaveLength(3);

  const { warnings } = await revoke('pki', a);
  expect(warnings).toContainEqual(expect.stringMatching(/stops issuers from issuing \(3\): a\/issuer/));
  expect(await issuing('pki', 'a', 'team/b', 'c', 'other')).toEqual(['pki', 'other']);
  for (const path of ['sign/web', 'sign-verbatim', 'root/sign-intermediate', 'issuer/default/issue/web'])
    expect((await world.call(`a/${path}`, { csr: b.csr })).errors).toEqual([expect.stringMatching(STOPPED)]);
  expect((await world.must('c/issuer/default', {}, 'read')).data.revoked_in_chain).toBe(serial_number);
  expect((await revoke('pki', a)).warnings).toBeNull();
  // It still revokes what it has signed.
  expect((await revoke('a', b)).data.state).toBe('revoked');
});

it('names nothing for a leaf, and nothing that the caller may not read', async () => {
  const b = await newCa('team/b', 'pki');
  const leaf = await write('pki/issue/web', { common_name: 'example.com' });
  const token = await world.tokenWith('path "pki/revoke" { capabilities = ["update"] }');
  expect(await dependentsOf('pki/revoke', { serial_number: leaf.serial_number })).toEqual([]);
  const hidden = [
    ['issuer', '+hidden'],
    ['role', '+hidden'],
  ];
  expect(await dependentsOf('pki/revoke', { serial_number: b.serial_number }, token)).toEqual(hidden);
  await world.must('sys/namespaces/api-lock/lock/team');
  expect(await dependentsOf('pki/revoke', { serial_number: b.serial_number })).toEqual(hidden);
  await revoke('pki', b, token);
  await world.must('sys/namespaces/api-lock/unlock/team');
  expect(await issuing('team/b')).toEqual([]);
});

it('lets a new certificate take over, and the CAs below follow if it has the same key', async () => {
  const a = await newCa('a', 'pki');
  await newCa('b', 'a');
  await revoke('pki', a);
  const withNewKey = await addCa('a', 'pki');
  await write('a/config/issuers', { default: withNewKey.id });
  expect(await issuing('a', 'b')).toEqual(['a']);
  const renewed = await addCa('a', 'pki', 'existing');
  expect(await issuing('a', 'b')).toEqual(['a', 'b']);
  await world.must(`a/issuer/${renewed.id}`, {}, 'delete');
  expect(await issuing('a', 'b')).toEqual(['a']);
});

it('keeps them stopped after a change of settings, a restart, and the deletion of the parents', async () => {
  const a = await newCa('a', 'pki');
  await newCa('b', 'a');
  await revoke('pki', a);
  await write('a/issuer/default', { issuer_name: 'again' });
  await world.must('sys/mounts/pki', {}, 'delete');
  await world.restart();
  expect(await issuing('a', 'b')).toEqual([]);
  await world.must('sys/mounts/a', {}, 'delete');
  await world.restart();
  expect(await issuing('b')).toEqual([]);
});

it('stops a CA whose namespace has used up its storage', async () => {
  const b = await newCa('team/b', 'pki');
  await world.must('sys/quotas/tenant/team', { max_storage_bytes: 1 });
  await revoke('pki', b);
  await world.must('sys/quotas/tenant/team', { max_storage_bytes: -1 });
  expect(await issuing('team/b')).toEqual([]);
});

it('stops a CA that is imported after its revocation', async () => {
  await enable('a');
  const { csr } = await write('a/intermediate/generate/internal', { common_name: 'A', ...EC });
  const signed = await write('pki/root/sign-intermediate', { csr, common_name: 'A', ttl: '30m' });
  await revoke('pki', signed);
  await write('a/intermediate/set-signed', { certificate: signed.certificate });
  expect(await issuing('a')).toEqual([]);
});

it('stops a CA that was revoked before the upgrade', async () => {
  const a = await newCa('a', 'pki');
  // The record of the issuer is put back as an earlier release has left it.
  const [key = ''] = (await world.backend.keys({ from: 'logical/', to: 'logical0' })).filter((one) =>
    one.endsWith(`/issuer/${a.id}`),
  );
  const value = (await world.backend.get(key)) ?? new Uint8Array();
  await revoke('pki', a);
  expect(await world.backend.get(key)).not.toEqual(value);
  await world.backend.write({ epoch: 1, ops: [{ kind: 'put', key, value }] });
  await world.restart();
  expect(await issuing('a')).toEqual([]);
});

it("follows a revocation of the parent's copy of the issuer", async () => {
  const a = await newCa('a', 'pki');
  const { data } = await world.must('pki/issuers/import/cert', { pem_bundle: a.certificate });
  const { warnings } = await world.must(`pki/issuer/${String(data.imported_issuers)}/revoke`);
  expect(warnings).toContainEqual(expect.stringContaining(`a/issuer/${a.id}`));
  expect(await issuing('a')).toEqual([]);
});

describe('a mount that has not signed the CA does not stop it', () => {
  it("with the root's certificate, but not its key", async () => {
    const a = await newCa('a', 'pki');
    await enable('team/copy');
    await write('team/copy/issuers/import/cert', { pem_bundle: root.certificate });
    expect(await dependentsOf('team/copy/revoke', { certificate: a.certificate })).toEqual([]);
    await write('team/copy/revoke', { certificate: a.certificate });
    expect(await issuing('a')).toEqual(['a']);
  });

  it("with a root of the same name, and a revocation of the CA's serial number", async () => {
    const a = await newCa('a', 'pki');
    await enable('team/twin');
    await write('team/twin/root/generate/internal', { common_name: 'Root', ...EC });
    const certificate = a.certificate?.replace(/-----[^-]+-----|\s/g, '');
    await write('team/twin/certs/import', { certificate, revocation_time: 1000 });
    await world.restart();
    expect(await issuing('a')).toEqual(['a']);
  });

  it("with a revoked certificate of its own for the parent's name and key", async () => {
    const a = await newCa('a', 'pki');
    await newCa('b', 'a');
    await world.must('sys/mounts/a', {}, 'delete');
    await enable('team/twin');
    await write('team/twin/root/generate/internal', { common_name: 'Twin', ...EC });
    const signed = await write('team/twin/root/sign-intermediate', { csr: a.csr, common_name: 'CA of a', ttl: '30m' });
    const { data } = await world.must('team/twin/issuers/import/cert', { pem_bundle: signed.certificate });
    await world.must(`team/twin/issuer/${String(data.imported_issuers)}/revoke`);
    expect(await issuing('b')).toEqual(['b']);
  });
});
