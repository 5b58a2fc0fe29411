import { systemRandom } from '@coffer/kernel';
import { nonceSource } from './nonce-source.ts';

it.each([1, 7, 5000])('gives out no nonce twice, also after the %i that were announced', (count) => {
  const source = nonceSource(systemRandom, count);
  const nonces = Array.from({ length: 6000 }, () => Buffer.from(source.bytes(12)).toString('hex'));
  expect(new Set(nonces).size).toBe(6000);
  expect(nonces.filter((nonce) => nonce.length !== 24)).toEqual([]);
});
