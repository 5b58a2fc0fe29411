import { TestAuthority } from '../issuers/authority.fixture.ts';
import { PkiEngine } from '../pki.engine.ts';
import { autoTidy, backOffTidy, tidying } from './tidy.ts';
import type { AutoTidy } from './tidy.ts';

let authority: TestAuthority;
beforeEach(async () => {
  authority = await TestAuthority.open();
});
afterEach(() => authority.engine.close());

const status = async () => (await authority.engine.read('tidy-status'))?.data;

describe('config/auto-tidy', () => {
  it('delays a run by the startup backoff on a node that has just become active', async () => {
    const backoff = { min_startup_backoff_duration: '10m', max_startup_backoff_duration: '11m' };
    await authority.ask('config/auto-tidy', { enabled: true, tidy_cert_store: true, ...backoff });
    const started = new PkiEngine().create(authority.engine.mount);
    await backOffTidy(started);
    await tidying.run(started, 'auto', { dueMs: 0, attempt: 1, signal: new AbortController().signal });
    await authority.wait(599_000);
    expect(await status()).toMatchObject({ state: 'Inactive' });
    await authority.wait(62_000);
    expect(await status()).toMatchObject({ state: 'Finished' });
  });

  it('has tidy-status count the stored and the revoked certificates', async () => {
    const { serial_number } = await authority.ask('issue/any', { common_name: 'a.example' });
    await authority.ask('revoke', { serial_number });
    expect(await status()).toMatchObject({ current_cert_store_count: null, current_revoked_cert_count: null });
    await authority.ask('config/auto-tidy', { maintain_stored_certificate_counts: true });
    expect(await status()).toMatchObject({ current_cert_store_count: 2, current_revoked_cert_count: 1 });
  });

  it.each([
    [{ min_startup_backoff_duration: 0 }, 'min_startup_backoff_duration'],
    [{ min_startup_backoff_duration: '1h' }, 'max_startup_backoff_duration'],
    [{ revocation_queue_safety_buffer: 0 }, 'revocation_queue_safety_buffer'],
    [{ publish_stored_certificate_count_metrics: true }, 'needs maintain_stored_certificate_counts'],
  ])('rejects %j', async (sent, text) => {
    await expect(authority.ask('config/auto-tidy', sent)).rejects.toThrow(text);
  });

  it('reads a record of 0.3.0 with the defaults of newer fields', async () => {
    const older: AutoTidy = {
      enabled: false,
      interval_duration: 60,
      tidy_cert_store: true,
      tidy_revoked_certs: false,
      tidy_expired_issuers: false,
      tidy_acme: false,
      tidy_cert_metadata: false,
      safety_buffer: 1,
      revoked_safety_buffer: 1,
      issuer_safety_buffer: 1,
      acme_account_safety_buffer: 1,
      page_size: 1000,
      pause_duration: '0s',
    };
    await authority.engine.mount.transact((view) => autoTidy.put(view, older));
    expect(await authority.ask('config/auto-tidy', { enabled: true })).toMatchObject({
      ...older,
      enabled: true,
      min_startup_backoff_duration: 300,
      tidy_revocation_queue: false,
    });
  });
});
