import type { AppliedListener } from '@coffer/storage';
import { RecordRing } from './record-ring.ts';
import { SharedRecords } from './shared-records.ts';

describe('shared records', () => {
  it('follow the store from the first one on, and are all gone with its state', () => {
    const listeners = new Set<AppliedListener>();
    const subscribe = (listener: AppliedListener) => (listeners.add(listener), () => void listeners.delete(listener));
    const records = new SharedRecords({ subscribe, envelopeOf: () => Buffer.from('sealed') }, 1 << 20);
    const ring = new RecordRing(records.open() ?? new SharedArrayBuffer(0));
    expect(listeners.size).toBe(0);
    records.share('a', 1);
    expect(ring.find('a')?.envelope).toEqual(Buffer.from('sealed'));
    for (const listener of listeners) listener({ index: 1, keys: [], everything: true });
    expect(ring.find('a')).toBeUndefined();
    records.close();
    expect([listeners.size, records.open()]).toEqual([0, undefined]);
  });

  it('are none where the cache is disabled', () => {
    expect(
      new SharedRecords({ subscribe: () => () => undefined, envelopeOf: () => undefined }, 1).open(),
    ).toBeUndefined();
  });
});
