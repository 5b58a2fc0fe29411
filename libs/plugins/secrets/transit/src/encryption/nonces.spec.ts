import { createSecretKey } from 'node:crypto';
import { openEngine } from '@coffer/testing';
import { sealWith } from './aead.ts';
import { TransitEngine } from '../transit.engine.ts';

/** `COFFER_NONCES=1000000` is the long form. */
const COUNT = Number(process.env.COFFER_NONCES ?? 20_000);
const BATCH = 1000;

describe('nonces', () => {
  it('of one key and text never repeat, whichever node encrypts', async () => {
    const active = await openEngine(new TransitEngine());
    await active.update('keys/k');
    const nodes = [active, await active.standby()];
    const batch_input = Array.from({ length: BATCH }, () => ({ plaintext: '' }));
    const seen = new Set<string>();
    for (let at = 0; at < COUNT / BATCH; at++) {
      const answer = await nodes[at % 2]?.update('encrypt/k', { batch_input });
      // 12 bytes in base64
      for (const { ciphertext } of answer?.data?.batch_results as readonly { readonly ciphertext: string }[])
        seen.add(ciphertext.slice('vault:v1:'.length).slice(0, 16));
    }
    expect(seen.size).toBe(COUNT);
  });

  it('of XChaCha20 have 24 bytes (draft-irtf-cfrg-xchacha, section A.3.1)', async () => {
    const rising = (from: number, length: number) => Uint8Array.from({ length }, (_, at) => from + at);
    const plain =
      "Ladies and Gentlemen of the class of '99: If I could offer you only one tip for the future, sunscreen would be it.";
    const associated = Buffer.from('50515253c0c1c2c3c4c5c6c7', 'hex');
    const sealed = await sealWith(
      'xchacha20-poly1305',
      createSecretKey(rising(0x80, 32)),
      rising(0x40, 24),
      Buffer.from(plain),
      associated,
      async (work, ...args) => work.run(...args),
    );
    expect(sealed.subarray(-16).toString('hex')).toBe('c0875924c1c7987947deafd8780acf49');
  });
});
