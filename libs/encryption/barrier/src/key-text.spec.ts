import { systemRandom } from '@coffer/kernel';
import { KEY_BYTES, Keyring } from './keyring.ts';
import { decodeWrapKeys, encodeWrapKeys } from './wrap-key-records.ts';

describe.each([
  ['the keyring', (key: Uint8Array) => Keyring.parse(keyringOf(key).serialize()).newest.key],
  ['wrapped values', (key: Uint8Array) => decodeWrapKeys(encodeWrapKeys([{ id: '00', wrapped: [], key }]))[0]?.key],
])('a key of %s', (_name, storedAndRead) => {
  it('is stored and read without a copy in the memory that buffers share, which nobody wipes', () => {
    const key = systemRandom.bytes(KEY_BYTES);
    const before = Buffer.from('the pool');
    const read = storedAndRead(key);
    const after = Buffer.from('or the next one');
    expect([before, after].map(({ buffer }) => Buffer.from(buffer).includes(Buffer.from(key.buffer)))).toEqual([
      false,
      false,
    ]);
    expect(read).toEqual(key);
  });
});

function keyringOf(key: Uint8Array): Keyring {
  return new Keyring([{ term: 1, key, installedMs: 0 }]);
}
