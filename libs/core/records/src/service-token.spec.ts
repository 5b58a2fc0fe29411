import { systemRandom } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { namespaceIdOf } from './namespace-place.ts';
import { drawServiceToken, isDrawnServiceToken } from './service-token.ts';

it.each([ROOT_NAMESPACE.id, 'x7Kq2a'])('a token tells its namespace %s', (namespaceId) => {
  const token = drawServiceToken(systemRandom, namespaceId);
  expect([isDrawnServiceToken(token), namespaceIdOf(token)]).toEqual([true, namespaceId]);
});

it('no other ID tells a namespace after an underscore', () => {
  for (const id of ['my_x7Kq2a', `hvs.CAES${'a'.repeat(86)}_x7Kq2a`]) expect(namespaceIdOf(id)).toBe(ROOT_NAMESPACE.id);
});

it('draws again where Gitleaks would ignore the token', () => {
  const draws = ['aFaLsE'.padEnd(89, 'a'), 'NuLl'.padStart(89, 'a'), 'b'.repeat(89)];
  expect(drawServiceToken({ ...systemRandom, base62: () => draws.shift() ?? '' })).toBe(`hvs.1${'b'.repeat(89)}`);
});
