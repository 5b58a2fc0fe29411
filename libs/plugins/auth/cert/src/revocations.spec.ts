import type { ReadableView } from '@coffer/sdk';
import { Revocations } from './revocations.ts';
import type { StoredList } from './revocations.ts';

const LINK = { der: '', issuerName: 'root', serialNumber: '7' };

describe('revocation lists', () => {
  it('are read again after a change, also one that comes while they are read', async () => {
    let serialNumbers: readonly string[] = [];
    const view = {
      list: () => Promise.resolve(['root']),
      getJson: (): Promise<StoredList> => Promise.resolve({ issuerName: 'root', serialNumbers }),
    } as unknown as ReadableView;
    const revocations = new Revocations(view);
    const early = revocations.holdOne([LINK]);
    revocations.forget();
    expect(await early).toBe(false);
    serialNumbers = ['7'];
    expect(await revocations.holdOne([LINK])).toBe(true);
  });

  it('let nobody in while they cannot be read, and are tried again', async () => {
    let fails = true;
    const list = () => (fails ? Promise.reject(new Error('no leader')) : Promise.resolve([]));
    const revocations = new Revocations({ list } as unknown as ReadableView);
    await expect(revocations.holdOne([LINK])).rejects.toThrow('no leader');
    fails = false;
    expect(await revocations.holdOne([LINK])).toBe(false);
  });
});
