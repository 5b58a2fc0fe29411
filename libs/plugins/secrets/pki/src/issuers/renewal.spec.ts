import { ManualClock, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { certify } from '@coffer/testing/certificates';
import type { Certified, CertifyOptions } from '@coffer/testing/certificates';
import { der, pemBlocks, readCertificate, readRequest, readRevocationList } from '@coffer/x509';
import { checkRenewal } from '../est/renewal.ts';
import { PkiEngine } from '../pki.engine.ts';
import { lists } from '../revocation/list-store.ts';
import { EC, derOf } from './authority.fixture.ts';

const write = async (engine: OpenEngine, path: string, sent = {}) =>
  ((await engine.update(path, sent))?.data ?? {}) as Record<string, string>;
const parsed = ({ certificate }: Record<string, string>) => readCertificate(derOf(certificate));
const identity = ({ subjectName, subjectKeyId }: ReturnType<typeof parsed>) => ({ subjectName, subjectKeyId });
const crlOf = async (engine: OpenEngine, issuer = 'default') =>
  Buffer.from((await engine.read(`issuer/${issuer}/crl/der`))?.raw?.body as Uint8Array);
const listed = async (engine: OpenEngine, issuer?: string) =>
  readRevocationList(await crlOf(engine, issuer)).serialNumbers;
const serialOf = (one: Certified) => readCertificate(one.der).serialNumber;

/** Like Vault's, its subject is in PrintableString. Its key ID is the last two letters of that. */
const foreignCa = (subject: string, options: CertifyOptions = {}) =>
  certify(subject, {
    authority: true,
    extensions: [['2.5.29.14', der.octets(Buffer.from(subject.slice(-2)))]],
    ...options,
  });

async function addIssuer(engine: OpenEngine, ca: Certified) {
  const { imported_issuers } = await write(engine, 'issuers/import/bundle', { pem_bundle: ca.certPem + ca.keyPem });
  await engine.update('config/issuers', { default: imported_issuers?.[0] });
  return imported_issuers?.[0] ?? '';
}

async function mountWith(ca?: Certified) {
  const engine = await openEngine(new PkiEngine(), { clock: new ManualClock(Date.now()) });
  if (ca) await addIssuer(engine, ca);
  await engine.update('roles/any', { allow_any_name: true, ttl: '10m', ...EC });
  return engine;
}

const NAME = { common_name: 'Example CA', organization: 'Example' };

describe('renewing a CA', () => {
  it.each([
    ['O=Example,CN=Example CA', false],
    ['CN=Example CA,O=Example', false],
    ['O=EXAMPLE,CN=Example  CA', true],
    ['DC=com,DC=example,O=Example,CN=Example CA', true],
  ])('keeps the subject %s and the key ID', async (subject, warns) => {
    const ca = await foreignCa(subject);
    const engine = await mountWith(ca);
    const renewed = await write(engine, 'root/rotate/existing', NAME);
    expect(identity(parsed(renewed))).toEqual(identity(readCertificate(ca.der)));
    expect(engine.warnings.join().includes('keeps the subject')).toBe(warns);
  });

  it('keeps them after the issuer was deleted', async () => {
    const ca = await foreignCa('O=Example,CN=Example CA');
    const engine = await mountWith(ca);
    await engine.delete('issuer/default');
    expect(identity(parsed(await write(engine, 'root/generate/existing', NAME)))).toEqual(
      identity(readCertificate(ca.der)),
    );
  });

  it('follows the default issuer where several have the key and the name', async () => {
    const ca = await foreignCa('O=Example,CN=Example CA');
    const engine = await mountWith(await foreignCa('O=EXAMPLE,CN=Example CA', { keys: ca.keys, notAfterMs: 4e12 }));
    await addIssuer(engine, ca);
    const renewed = await write(engine, 'root/rotate/existing', NAME);
    expect(parsed(renewed).subjectName).toBe(readCertificate(ca.der).subjectName);
  });

  it.each([NAME, { common_name: NAME.common_name }])('keeps them in another mount, by a CSR for %j', async (sent) => {
    const ca = await foreignCa('O=Example,CN=Example CA');
    const { csr } = await write(await mountWith(ca), 'intermediate/cross-sign', sent);
    const signed = await write(await mountWith(await foreignCa('CN=Root')), 'root/sign-intermediate', { csr, ...NAME });
    expect(identity(parsed(signed))).toEqual(identity(readCertificate(ca.der)));
  });

  it('keeps those that the signing mount certified before, however the CSR is encoded', async () => {
    const root = await foreignCa('CN=Root');
    const ca = await foreignCa('O=Example,CN=Example CA', { issuer: root });
    const [signer, requester] = [await mountWith(root), await mountWith()];
    await signer.update('certs/import', { certificate: Buffer.from(ca.der).toString('base64') });
    await requester.update('keys/import', { pem_bundle: ca.keyPem });
    const { csr = '' } = await write(requester, 'intermediate/generate/existing', NAME);
    const sign = async (more = {}) => parsed(await write(signer, 'root/sign-intermediate', { csr, ...NAME, ...more }));
    expect(identity(await sign())).toEqual(identity(readCertificate(ca.der)));
    const { subjectDer } = readRequest(pemBlocks(csr, 'CERTIFICATE REQUEST')[0] ?? new Uint8Array());
    expect(identity(await sign({ use_csr_values: true, skid: '07' }))).toEqual({
      subjectName: Buffer.from(subjectDer).toString('hex'),
      subjectKeyId: Uint8Array.of(7),
    });
  });

  it('takes no attribute from a CSR that the signer did not name, and warns of the changed subject', async () => {
    const engine = await mountWith(await foreignCa('DC=com,DC=example,O=Example,CN=Example CA'));
    const { csr } = await write(engine, 'intermediate/generate/existing', NAME);
    const signed = await write(await mountWith(await foreignCa('CN=Root')), 'root/sign-intermediate', { csr, ...NAME });
    expect(parsed(signed).subject.directoryName).toHaveLength(2);
    await engine.update('intermediate/set-signed', { certificate: signed.certificate });
    expect(engine.warnings.join()).toContain('another subject');
  });

  it("does not give a CSR the key ID of the signer's key", async () => {
    const { csr } = await write(
      await mountWith(await foreignCa('O=Example,CN=Example CA')),
      'intermediate/cross-sign',
      NAME,
    );
    const signed = parsed(
      await write(await mountWith(await foreignCa('CN=Root CA')), 'root/sign-intermediate', { csr }),
    );
    expect(signed.subjectKeyId).not.toEqual(signed.authorityKeyId);
  });

  it('makes another CA for another name, and warns if only the common name is equal', async () => {
    const ca = await foreignCa('O=Example,CN=Example CA');
    const engine = await mountWith(ca);
    await engine.update('revoke', { certificate: (await certify('CN=a', { issuer: ca })).certPem });
    const other = await write(engine, 'root/generate/existing', { ...NAME, organization: 'Other' });
    expect(engine.warnings.join()).toContain('another subject');
    expect(parsed(other).subject.organizations).toEqual(['Other']);
    expect(await listed(engine, other.issuer_id)).toEqual([]);
  });
});

describe('issuers with one key and equal names in different encodings', () => {
  async function renewedElsewhere() {
    const first = await foreignCa('CN=Example CA');
    const engine = await mountWith();
    const firstId = await addIssuer(engine, first);
    const id = await addIssuer(engine, await foreignCa('CN=example  ca', { keys: first.keys }));
    const leaf = await certify('CN=a', { issuer: first });
    const revoke = () => engine.update('revoke', { certificate: leaf.certPem });
    return { engine, firstId, id, revoke, serials: [serialOf(leaf)] };
  }

  it.each(['before', 'after'])('share a revocation %s the first is deleted', async (when) => {
    const { engine, firstId, revoke, serials } = await renewedElsewhere();
    if (when === 'before') await revoke();
    await engine.delete(`issuer/${firstId}`);
    if (when === 'after') await revoke();
    await engine.read('crl/rotate');
    expect(await listed(engine)).toEqual(serials);
  });

  it('get back the entries that a stored CRL lacks in a migration', async () => {
    const { engine, id, revoke, serials } = await renewedElsewhere();
    const empty = await lists.get(engine.mount.view, id);
    await revoke();
    await engine.mount.transact((view) => empty && lists.put(view, id, empty));
    expect(await listed(engine)).toEqual([]);
    await engine.migrate('merge-split-crls');
    expect(await listed(engine)).toEqual(serials);
  });

  it('serve a current CRL for one that no longer signs CRLs', async () => {
    const { engine, firstId, revoke, serials } = await renewedElsewhere();
    await engine.patch(`issuer/${firstId}`, { usage: 'read-only' });
    await revoke();
    expect(await listed(engine, firstId)).toEqual(serials);
  });
});

it("takes a certificate for the renewal of Vault's with the same names, but not in another case", async () => {
  const ca = await foreignCa('CN=Root');
  const engine = await mountWith(ca);
  const former = await certify('CN=device', { issuer: ca, usages: ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'] });
  const renew = async (common_name: string) => {
    const next = await write(engine, 'issue/any', { common_name, exclude_cn_from_sans: true });
    checkRenewal(former.der, parsed(next).der, false);
  };
  await expect(renew('device')).resolves.toBeUndefined();
  await expect(renew('Device')).rejects.toThrow('must have the subject');
});

it('writes and checks an IPv4-mapped address as IPv4', async () => {
  const engine = await mountWith(await foreignCa('CN=Root'));
  const issue = () => write(engine, 'issue/any', { common_name: 'a.example', ip_sans: '::ffff:10.0.0.1' });
  expect(parsed(await issue()).subject.addresses.map((bytes) => [...bytes])).toEqual([[10, 0, 0, 1]]);
  await engine.patch('roles/any', { allowed_ip_sans_cidr: '10.1.0.0/16,fd00::/8' });
  await expect(issue()).rejects.toThrow('10.0.0.1 is not allowed');
});

it('points to the delta CRL, and signs without a URL whose template has no value', async () => {
  const engine = await mountWith(await foreignCa('CN=Root'));
  await engine.update('config/urls', { enable_templating: true, delta_crl_distribution_points: '{{cluster_path}}/d' });
  await engine.update('config/crl', { auto_rebuild: true, enable_delta: true });
  expect((await crlOf(engine)).includes(der.objectId('2.5.29.46'))).toBe(false);
  await engine.update('config/cluster', { path: 'http://pki.example' });
  await engine.read('crl/rotate');
  expect((await crlOf(engine)).includes('http://pki.example/d')).toBe(true);
});
