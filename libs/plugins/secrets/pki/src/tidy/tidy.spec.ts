import { jest } from '@jest/globals';
import type { StorageView } from '@coffer/sdk';
import { TestAuthority } from '../issuers/authority.fixture.ts';
import { certificates, ends, keepCertificate, markRevoked } from '../inventory/certificate-store.ts';
import { RECORDS_AT_ONCE } from '../piece-by-piece.ts';
import { tidyStatus } from './tidy.ts';

const HOUR_MS = 3_600_000;
const BOTH = { tidy_cert_store: true, tidy_revoked_certs: true };

describe('tidying certificates', () => {
  let authority: TestAuthority;
  /** Stores so many, whose numbers begin with `kind`. @param hours from now to their end */
  const store = (kind: string, count: number, hours: number, isRevoked = false): Promise<void> =>
    authority.engine.mount.transact((view) => {
      const notAfterMs = authority.engine.clock.nowMs() + hours * HOUR_MS;
      for (let at = 0; at < count; at++) {
        const stored = { certificate: '', issuerId: `issuer-${String(at % 2)}`, notAfterMs, revokedMs: 0 };
        if (isRevoked) markRevoked(view, `${kind}-${String(at)}`, stored, 1);
        else keepCertificate(view, `${kind}-${String(at)}`, stored);
      }
    });
  const status = async () => (await authority.engine.read('tidy-status'))?.data;
  const tidied = async (wish: Readonly<Record<string, unknown>>) => {
    await authority.ask('tidy', { safety_buffer: '2h', ...wish });
    await authority.wait(0);
    return status();
  };
  const keysWith = async (kind: string): Promise<readonly string[]> =>
    [...(await authority.engine.stored()).keys()].filter((key) => key.includes(`${kind}-`));

  beforeEach(async () => {
    authority = await TestAuthority.open();
  });
  afterEach(() => {
    jest.restoreAllMocks();
    return authority.engine.close();
  });

  it('removes a few in each transaction, reads no good one, and counts those that stay', async () => {
    await store('gone', 70, -3);
    await store('gone-revoked', 40, -3, true);
    await store('stays', 1100, -1);
    await store('stays-revoked', 20, -1, true);
    const [get, remove] = [jest.spyOn(certificates, 'get'), jest.spyOn(certificates, 'delete')];
    const counts = await tidied({ ...BOTH, pause_duration: '1s' });
    expect(get.mock.calls.filter(([, key]) => !key.startsWith('gone-revoked'))).toEqual([]);
    const byTransaction = Map.groupBy(remove.mock.calls, ([view]) => view);
    expect(Math.max(...[...byTransaction.values()].map(({ length }) => length))).toBe(RECORDS_AT_ONCE);
    expect(counts).toMatchObject({ state: 'Finished', cert_store_deleted_count: 70, revoked_cert_deleted_count: 40 });
    expect(await keysWith('gone')).toEqual([]);
    expect(await keysWith('stays')).toHaveLength(2 * 1120);
    // With the root.
    expect((await tidyStatus.get(authority.engine.mount.view))?.certificates?.left).toEqual({
      good: 1101,
      revoked: 20,
    });
  });

  it('removes each kind by its own wish and buffer, from the moment of its end', async () => {
    await store('good', 2, -2);
    await store('later', 1, -2 + 1 / 3600);
    await store('revoked', 3, -3, true);
    const counts = (good: number, revoked: number) => ({
      cert_store_deleted_count: good,
      revoked_cert_deleted_count: revoked,
    });
    expect(await tidied({ tidy_revoked_certs: true, revoked_safety_buffer: '4h' })).toMatchObject(counts(0, 0));
    expect(await tidied({ tidy_cert_store: true })).toMatchObject(counts(2, 0));
    expect(await tidied({ tidy_revoked_certs: true })).toMatchObject(counts(0, 3));
  });

  it('pauses after each page, however many transactions that takes', async () => {
    await store('gone', 100, -3);
    const wish = { ...BOTH, page_size: 40, pause_duration: '1m' };
    expect(await tidied(wish)).toMatchObject({ state: 'Running', cert_store_deleted_count: 40 });
    await authority.wait(60_000);
    expect(await status()).toMatchObject({ state: 'Running', cert_store_deleted_count: 80 });
    await authority.wait(60_000);
    expect(await status()).toMatchObject({ state: 'Finished', cert_store_deleted_count: 100 });
  });

  it('leaves one that was revoked after it was listed', async () => {
    await store('late', 1, -3);
    const has = ends.has.bind(ends);
    jest.spyOn(ends, 'has').mockImplementationOnce(async (view, name) => {
      await store('late', 1, -3, true);
      return has(view, name);
    });
    expect(await tidied({ tidy_cert_store: true })).toMatchObject({ state: 'Finished', cert_store_deleted_count: 0 });
    expect(await keysWith('late')).toHaveLength(2);
  });

  it('waits until those from before the order by their ends are in it', async () => {
    await store('gone', 50, -3);
    await authority.engine.mount.transact(async (view: StorageView) => {
      for (const key of await view.list('end/')) view.delete(`end/${key}`);
      view.delete('config/ends');
    });
    expect(await tidied(BOTH)).toMatchObject({ state: 'Running', cert_store_deleted_count: 0 });
    const next = await authority.engine.takenOver();
    for (const ms of [0, 10_000]) {
      await next.clock.advance(ms);
      await next.idle();
    }
    expect((await next.read('tidy-status'))?.data).toMatchObject({ state: 'Finished', cert_store_deleted_count: 50 });
    await next.close();
  });
});
