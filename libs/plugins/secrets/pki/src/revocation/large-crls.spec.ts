import { loopIterationsDuring } from '@coffer/testing';
import { pemOf, readRevocationList } from '@coffer/x509';
import { TestAuthority } from '../issuers/authority.fixture.ts';

const authority = await TestAuthority.open();
afterAll(() => authority.engine.close());

async function sign(prefix: string, length: number) {
  const revoked_certs = Array.from({ length }, (_, at) => ({
    serial_number: prefix + String(at).padStart(30, '0'),
    revocation_time: 1.7e9,
  }));
  return (await authority.ask('issuer/top/sign-revocation-list', { revoked_certs })).crl;
}
const resign = (...crls: unknown[]) => authority.ask('issuer/top/resign-crls', { crls });

describe('large CRLs', () => {
  it('are combined into one of 30,000 entries', async () => {
    const { crl = '' } = await resign(await sign('7a', 15_000), await sign('7b', 15_000));
    expect(new Set(readRevocationList(Buffer.from(crl)).serialNumbers).size).toBe(30_000);
  });

  it('are read and written in slices', async () => {
    const crl = await sign('7a', 100);
    expect(await loopIterationsDuring(() => sign('7a', 100))).toBeGreaterThan(90);
    expect(await loopIterationsDuring(() => resign(crl))).toBeGreaterThan(170);
  });

  it('have a limit, which does not extend to keys and certificates beside them', async () => {
    const crl = pemOf('X509 CRL', 'A'.repeat(2_000_000));
    await expect(resign(crl, crl)).rejects.toThrow('crls: expected at most 4000000 characters of CRLs');
    await expect(resign(crl, authority.root.certificate)).rejects.toThrow('at most 1000000 characters of keys');
  });
});
