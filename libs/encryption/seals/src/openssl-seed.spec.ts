import { generateKeyPairSync } from 'node:crypto';
import koffi from 'koffi';
import { seedOpenSsl } from './openssl-seed.ts';

const node = koffi.load(null);
const OSSL_PARAM_UNSIGNED_INTEGER = 2n;

/** How often the generator for this thread's private keys took a new seed. */
function reseedings(): number {
  const [name, count] = [Buffer.from('reseed_counter\0'), new Uint32Array(new ArrayBuffer(4))];
  // Two `OSSL_PARAM`, of which the second ends the list.
  const asked = new BigUint64Array(10);
  asked.set([koffi.address(name), OSSL_PARAM_UNSIGNED_INTEGER, koffi.address(count), 4n]);
  const generator: unknown = node.func('void *RAND_get0_private(void *)')(null);
  expect(node.func('int EVP_RAND_CTX_get_params(void *, void *)')(generator, asked)).toBe(1);
  return count[0] ?? 0;
}

it('reaches the generator from which OpenSSL makes the next private key', async () => {
  const afterKey = (): number => {
    generateKeyPairSync('ec', { namedCurve: 'P-256' });
    return reseedings();
  };
  const counts = [];
  for (let round = 0; round < 3; round++) {
    await seedOpenSsl(new Uint8Array(32));
    counts.push(afterKey());
  }
  expect(new Set(counts).size).toBe(3);
});
