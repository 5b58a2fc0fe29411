import { StateTokens } from './state-tokens.ts';

it('requires the newest state of a repeated X-Vault-Index, and verifies each', () => {
  const tokens = new StateTokens(new Uint8Array(32), () => 'ours');
  const foreign = new StateTokens(new Uint8Array(32), () => 'theirs').issue(1);
  expect(tokens.indexOf([3, 9, 5].map((index) => tokens.issue(index)).join(', '))).toBe(9);
  expect(() => tokens.indexOf(`${tokens.issue(3)}, ${foreign}`)).toThrow('not issued by this cluster');
});
