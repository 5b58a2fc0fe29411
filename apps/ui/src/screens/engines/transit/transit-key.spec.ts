import { allowedFrom, folderOf, usesOf, versionsOf } from './transit-key.ts';
import type { TransitKey } from './transit-key.ts';

const key: TransitKey = {
  type: 'aes256-gcm96',
  latest_version: 4,
  min_available_version: 0,
  min_decryption_version: 3,
  min_encryption_version: 0,
  auto_rotate_period: 0,
  derived: false,
  soft_deleted: false,
  supports_encryption: true,
  supports_signing: false,
  keys: {
    3: 1_700_000_000,
    4: {
      creation_time: '2026-12-01T00:00:00Z',
      name: '',
      public_key: '',
      hybrid_public_key: '',
      certificate_chain: '',
    },
  },
};

it('lists all versions that are kept, and says which are refused', () => {
  expect(versionsOf(key)).toEqual([
    { number: 4, state: 'newest', made: '2026-12-01T00:00:00Z' },
    { number: 3, state: 'older', made: 1_700_000_000_000 },
    { number: 2, state: 'refused', made: undefined },
    { number: 1, state: 'refused', made: undefined },
  ]);
  expect(versionsOf({ ...key, min_available_version: 3 }).map(({ number }) => number)).toEqual([4, 3]);
});

it('keeps the smallest version that encrypts above the smallest one allowed', () => {
  expect(allowedFrom(key, 4)).toEqual({ min_decryption_version: 4 });
  expect(allowedFrom({ ...key, min_encryption_version: 2 }, 4)).toEqual({
    min_decryption_version: 4,
    min_encryption_version: 4,
  });
  expect(allowedFrom({ ...key, min_encryption_version: 4 }, 1)).toEqual({ min_decryption_version: 1 });
});

it('offers what a key can do', () => {
  const signing = { ...key, supports_encryption: false, supports_signing: true };
  const hmac = { ...key, supports_encryption: false };
  expect(usesOf(key)).toEqual(['Encrypt', 'Decrypt']);
  expect(usesOf({ ...key, supports_signing: true })).toEqual(['Encrypt', 'Decrypt', 'Sign', 'Verify']);
  expect([usesOf(signing), usesOf(hmac)]).toEqual([
    ['Sign', 'Verify'],
    ['Sign', 'Verify'],
  ]);
  expect([folderOf('Sign', signing), folderOf('Sign', hmac), folderOf('Verify', hmac)]).toEqual([
    'sign/',
    'hmac/',
    'verify/',
  ]);
});
