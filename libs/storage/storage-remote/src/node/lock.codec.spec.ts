import type { LockRecord } from '../remote-store.ts';
import { decodeLock, encodeLock } from './lock.codec.ts';

const address = { nodeId: 'a', apiAddress: 'http://a', clusterAddress: 'https://a' };

it.each<[string, LockRecord]>([
  ['held', { epoch: 3, beat: 1, holder: { session: 's', address, leaseMs: 2000 } }],
  ['given back', { epoch: 3, beat: 2, holder: undefined }],
  ['given back with a proof', { epoch: 3, beat: 2, holder: undefined, release: 'r' }],
])('reads a lock that is %s as it was written', (_, record) => {
  expect(decodeLock(Buffer.from(encodeLock(record)), 'm')).toEqual({ record, mark: 'm', faults: [] });
});

it.each(['', 'x', 'null', '{}'])('waits for a holder where the record is %j', (text) => {
  expect(decodeLock(Buffer.from(text), 'm')).toMatchObject({
    record: { epoch: 0, beat: 0, holder: { session: '', leaseMs: 3000 } },
    faults: ['epoch', 'beat', 'holder'],
  });
});
