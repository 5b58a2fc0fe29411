import type { AesGcmBarrier } from '@coffer/barrier';
import { Secret } from '@coffer/kernel';
import { ProofKey } from './proof-key.ts';

it('only the newest proof follows a rotation, and both last until they are dropped', () => {
  const barrier = {
    sealed: false,
    derivationVersion: () => 1,
    derive: (_: string, length: number, version = 1) => new Secret(new Uint8Array(length).fill(version)),
  };
  const key = new ProofKey();
  key.take(barrier as unknown as AesGcmBarrier);
  const first = key.ofNewest('a');
  barrier.derivationVersion = () => 2;
  const second = key.ofNewest('a');
  expect(second).not.toBe(first);
  barrier.sealed = true;
  expect([key.of('a'), key.ofNewest('a')]).toEqual([first, second]);
  key.drop();
  expect([key.of('a'), key.ofNewest('a')]).toEqual([undefined, undefined]);
});
