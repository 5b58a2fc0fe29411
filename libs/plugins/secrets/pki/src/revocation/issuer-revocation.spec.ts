import { certify } from '@coffer/testing/certificates';
import { EC, TestAuthority } from '../issuers/authority.fixture.ts';
import { certificates } from '../inventory/certificate-store.ts';
import { toSerialKey } from '../pki.ts';

let authority: TestAuthority;
beforeEach(async () => {
  authority = await TestAuthority.open();
});
afterEach(() => authority.engine.close());

const ask: TestAuthority['ask'] = (path, sent) => authority.ask(path, sent);

/** @returns the id of the issuer */
const take = async (...pems: readonly (string | undefined)[]): Promise<string> =>
  String((await ask('issuers/import/bundle', { pem_bundle: pems.join('\n') })).imported_issuers);

async function between() {
  const { csr } = await ask('intermediate/generate/internal', { common_name: 'Between', ...EC });
  const { certificate, serial_number: serial } = await ask('root/sign-intermediate', { csr, ttl: '9h' });
  return { id: await take(certificate), certificate, serial };
}

/** A second root, and the same signed by the first: both have one number. */
async function crossSigned() {
  const next = await ask('root/generate/internal', { common_name: 'Next', issuer_name: 'next', ...EC });
  const { certificate } = await ask('issuer/top/sign-self-issued', { certificate: next.certificate });
  return { next, certificate, id: await take(certificate) };
}

describe('a revoked issuer', () => {
  it('stands in the list of a signer that was away, also where it is gone itself by then', async () => {
    const { id, certificate, serial } = await between();
    await authority.engine.delete('issuer/top');
    await ask(`issuer/${id}/revoke`);
    await authority.engine.delete(`issuer/${id}`);
    await take(authority.root.certificate);
    expect([await authority.listed(), await authority.status(certificate)]).toEqual([[serial], 'revoked']);
  });

  it('stands in the list of a signer that comes to the mount later', async () => {
    const { certificate, serial } = await between();
    const other = await TestAuthority.open();
    const [id = ''] = (await other.ask('issuers/import/cert', { pem_bundle: certificate })).imported_issuers ?? [];
    await other.ask(`issuer/${id}/revoke`);
    const pem_bundle = [authority.root.certificate, authority.root.private_key].join('\n');
    const { imported_issuers: signer } = await other.ask('issuers/import/bundle', { pem_bundle });
    expect(await other.listed(`issuer/${String(signer)}/crl/der`)).toEqual([serial]);
    await other.engine.close();
  });

  it('leaves the record of another certificate with its number alone', async () => {
    const { next, certificate, id } = await crossSigned();
    expect(await authority.status(certificate)).toBe('good');
    await ask(`issuer/${id}/revoke`);
    const kept = await authority.engine.read(`cert/${String(next.serial_number)}`);
    expect(kept?.data).toMatchObject({ certificate: next.certificate, revocation_time: 0 });
    expect([await authority.listed(), await authority.status(certificate)]).toEqual([[next.serial_number], 'revoked']);
  });

  it('stays so when tidy removes that other record', async () => {
    const { next, certificate, id } = await crossSigned();
    await ask(`issuer/${id}/revoke`);
    await authority.engine.mount.transact((view) => certificates.delete(view, toSerialKey(next.serial_number ?? '')));
    expect(await authority.status(certificate)).toBe('revoked');
  });

  it.each([between, crossSigned])('stays so when it is removed and imported again: %p', async (make) => {
    const { id, certificate } = await make();
    await ask(`issuer/${id}/revoke`);
    await authority.engine.delete(`issuer/${id}`);
    const again = await take(certificate);
    expect((await authority.engine.read(`issuer/${again}`))?.data).toMatchObject({ revoked: true });
    await expect(ask(`issuer/${again}/issue/any`, { common_name: 'a.example' })).rejects.toThrow(
      'is not allowed to sign',
    );
  });
});

describe('revoked roots with one number', () => {
  it('both stay so after a new import', async () => {
    for (const name of ['CN=One', 'CN=Other']) {
      const { certPem } = await certify(name, { authority: true, serialNumber: '01' });
      const id = await take(certPem);
      await ask(`issuer/${id}/revoke`);
      await authority.engine.delete(`issuer/${id}`);
      expect((await authority.engine.read(`issuer/${await take(certPem)}`))?.data).toMatchObject({ revoked: true });
    }
  });
});

describe('a revoked certificate', () => {
  it('brings a warning where no list can name it', async () => {
    const { id } = await between();
    const issued = () => ask(`issuer/${id}/issue/any`, { common_name: 'a.example' });
    const [first, second] = [await issued(), await issued()];
    await ask('revoke', { serial_number: first.serial_number });
    expect(authority.engine.warnings).toEqual([]);
    await authority.engine.delete(`issuer/${id}`);
    await ask('revoke', { serial_number: second.serial_number });
    expect(authority.engine.warnings).toEqual([expect.stringContaining('is on no CRL')]);
  });

  it.each(['tidy_revoked_certs', 'tidy_revocation_list'])('leaves the list when %s removes it', async (target) => {
    await ask('revoke', { serial_number: (await ask('issue/any', { common_name: 'a.example' })).serial_number });
    await authority.wait(2 * 3_600_000);
    expect(await authority.listed()).toHaveLength(1);
    await ask('tidy', { [target]: true, safety_buffer: 1 });
    await authority.wait(0);
    expect(await authority.listed()).toEqual([]);
  });
});

describe('the chain of a certificate', () => {
  it('leads to the older root, too, where that one has signed the next', async () => {
    const { next, certificate } = await crossSigned();
    const { ca_chain: chain } = await ask('issuer/next/issue/any', { common_name: 'a.example' });
    expect(chain).toEqual([next.certificate, certificate, authority.root.certificate]);
  });

  it('no longer does when that signature is revoked', async () => {
    const { next, id } = await crossSigned();
    await ask(`issuer/${id}/revoke`);
    expect((await ask('issuer/next/issue/any', { common_name: 'a.example' })).ca_chain).toEqual([next.certificate]);
  });

  it('goes on above an authority that has the name of its signer', async () => {
    const { csr } = await ask('intermediate/generate/internal', { common_name: 'Top', ...EC });
    const { certificate } = await ask('root/sign-intermediate', { csr, ttl: '9h' });
    const issue = `issuer/${await take(certificate)}/issue/any`;
    expect((await ask(issue, { common_name: 'a.example' })).ca_chain).toEqual([
      certificate,
      authority.root.certificate,
    ]);
    expect((await ask(issue, { common_name: 'a.example', remove_roots_from_chain: true })).ca_chain).toEqual([
      certificate,
    ]);
  });
});
