import { systemClock, systemRandom } from '@coffer/kernel';
import type { MountContext, OffLoop } from '@coffer/sdk';
import { hmacOf } from './signing/hmac.ts';
import { newKey } from './keys/new-key.ts';
import { isSigned, signText } from './signing/signature.ts';
import type { SignatureOptions } from './signing/signature-options.ts';

const OPTIONS: SignatureOptions = { hash: 'sha256', isHashed: false, padding: 'pss', saltLength: 'auto', form: 'asn1' };
const MOUNT = { random: systemRandom, clock: systemClock } as MountContext;

/** Counts what is handed over, and does it here. */
function counting(): { readonly handed: () => number; readonly offLoop: OffLoop } {
  let handed = 0;
  const offLoop: OffLoop = async (work, ...args) => {
    handed++;
    return work.run(...args);
  };
  return { handed: () => handed, offLoop };
}

it.each([
  ['short', 100, 0],
  ['long', 1_000_000, 3],
])('the event loop is free while %s texts are hashed and signed', async (_, length, expected) => {
  const input = Buffer.alloc(length, 'a');
  const context = Buffer.from('context');
  for (const isDerived of [false, true]) {
    const { handed, offLoop } = counting();
    const key = await newKey(MOUNT, counting().offLoop, { type: 'ed25519', isDerived });
    const { signature } = await signText(key, input, 0, context, OPTIONS, offLoop);
    expect(await isSigned(key, input, signature, context, OPTIONS, offLoop)).toBe(true);
    await hmacOf(key, 1, 'sha256', input, offLoop);
    expect(handed()).toBe(expected);
  }
});
