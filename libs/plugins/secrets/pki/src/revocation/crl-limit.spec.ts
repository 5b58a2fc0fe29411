import { TestAuthority } from '../issuers/authority.fixture.ts';
import { revocations } from '../inventory/certificate-store.ts';
import { USUAL_CRL_CONFIG, crlConfig } from './crl.ts';

let authority: TestAuthority;
beforeEach(async () => {
  authority = await TestAuthority.open();
});
afterEach(() => authority.engine.close());

const issue = () => authority.ask('issue/any', { common_name: 'a.example' });
const revoke = ({ serial_number }: Record<string, string>) => authority.ask('revoke', { serial_number });

describe('max_crl_entries', () => {
  it('fails the revocation that exceeds it, but keeps it for OCSP and for the next CRL', async () => {
    await authority.ask('config/crl', { max_crl_entries: 1 });
    const [first, second] = [await issue(), await issue()];
    await revoke(first);
    const failed = revoke(second);
    await expect(failed).rejects.toThrow(/revoked, but.*max_crl_entries/);
    await expect(failed).rejects.toMatchObject({ status: 500 });
    await expect(authority.engine.read('crl/rotate')).rejects.toThrow('max_crl_entries');
    expect(await authority.listed()).toEqual([first.serial_number]);
    expect(await authority.status(second.certificate)).toBe('revoked');
    await authority.ask('config/crl', { max_crl_entries: -1 });
    expect(await authority.listed()).toContain(second.serial_number);
  });

  it('holds for a CRL that is signed in the background', async () => {
    const { engine, root } = authority;
    await authority.ask('config/crl', { max_crl_entries: 2100 });
    const revoked = { revokedMs: engine.clock.nowMs(), notAfterMs: engine.clock.nowMs() + 3_600_000 };
    await engine.mount.transact((view) => {
      for (let at = 0; at < 2100; at++)
        revocations.put(view, `${String(root.issuer_id)}/7f${at.toString(16).padStart(38, '0')}`, revoked);
    });
    await revoke(await issue());
    await authority.wait(20_000);
    expect(await authority.listed()).toEqual([]);
    await expect(revoke(await issue())).rejects.toThrow('max_crl_entries');
    await authority.ask('config/crl', { max_crl_entries: 3000 });
    await authority.wait(20_000);
    expect(await authority.listed()).toHaveLength(2102);
  });

  it('reads as the default from a record without it, and rejects what is no limit', async () => {
    await authority.engine.mount.transact((view) => crlConfig.put(view, USUAL_CRL_CONFIG));
    expect((await authority.engine.read('config/crl'))?.data).toMatchObject({ max_crl_entries: 100_000 });
    expect(await authority.ask('config/crl', { max_crl_entries: 0 })).toMatchObject({ max_crl_entries: 100_000 });
    await expect(authority.ask('config/crl', { max_crl_entries: -2 })).rejects.toThrow('max_crl_entries: expected');
  });
});

it('warns of an expired certificate and leaves it out of the CRL', async () => {
  const { serial_number } = await issue();
  await authority.wait(2 * 3_600_000);
  expect(String((await authority.engine.update('revoke', { serial_number }))?.warnings)).toContain('already expired');
  expect(await authority.listed()).toEqual([]);
});
