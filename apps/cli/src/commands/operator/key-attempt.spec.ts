import { chooseNonce } from './key-attempt.ts';

describe('the attempt that a holder gives a share to', () => {
  const own = { nonce: 'n1', started_by: 'root at ::1', started_by_caller: true, pgp_fingerprints: null };

  it('is the one under way where the same token began it, and its keys are for this terminal', () => {
    expect(chooseNonce(own, '')).toBe('n1');
    expect(chooseNonce({ nonce: 'n1', pgp_fingerprint: '' }, '')).toBe('n1');
  });

  it.each([
    ['somebody else began', { ...own, started_by_caller: false }, 'someone else started'],
    ['the server does not tell whose it is', { ...own, nonce: '' }, 'someone else started'],
    ['encrypts new shares for PGP keys', { ...own, pgp_fingerprints: ['ab'] }, 'PGP keys'],
    ['encrypts a root token for a PGP key', { ...own, pgp_fingerprint: 'ab' }, 'PGP keys'],
  ])('must be named by its nonce where %s', (_, attempt, reason) => {
    expect(() => chooseNonce(attempt, '')).toThrow(reason);
    expect(chooseNonce(attempt, 'n1')).toBe('n1');
  });

  it('is no other one than the holder was told of', () => {
    expect(() => chooseNonce(own, 'n0')).toThrow('a different nonce');
  });
});
