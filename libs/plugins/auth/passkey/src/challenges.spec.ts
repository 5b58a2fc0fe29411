import { systemClock, systemRandom } from '@coffer/kernel';
import { Challenges } from './challenges.ts';

it('a challenge ends with a rotation of the derivation key', () => {
  let newest = 1;
  const challenges = new Challenges({
    clock: systemClock,
    random: systemRandom,
    derive: (_, length, version = 1) => new Uint8Array(length).fill(version),
    derivationVersion: () => newest,
  });
  const challenge = Buffer.from(challenges.make('login')).toString('base64url');
  expect(challenges.open('login', challenge)).toBeDefined();
  newest++;
  expect(challenges.open('login', challenge)).toBeUndefined();
});
