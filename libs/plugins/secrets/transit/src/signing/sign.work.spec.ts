import { generateKeyPairSync } from 'node:crypto';
import type { SignatureOptions } from './signature-options.ts';
import { signing, verifying } from './sign.work.ts';

const OPTIONS: SignatureOptions = { hash: 'sha256', isHashed: false, padding: 'pss', saltLength: 'auto', form: 'asn1' };
const pair = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });

it.each([
  ['a short text', 32, false, 'instant'],
  ['a long text', 1_000_000, false, 'short'],
  // OpenSSL signs no hashes.
  ['a hash', 32, true, 'short'],
])('leaves the loop free while it signs %s by P-256', (_, length, isHashed, effort) => {
  const options = { ...OPTIONS, isHashed };
  const input = Buffer.alloc(length);
  expect(signing.effort(pair.privateKey, input, options)).toBe(effort);
  expect(verifying.effort(pair.publicKey, input, Buffer.alloc(0), options)).toBe(effort);
});
