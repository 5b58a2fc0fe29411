import { createPrivateKey, createPublicKey } from 'node:crypto';
import { makePair } from './make-pair.work.ts';

it.each(['secp224r1', 'prime256v1', 'secp384r1', 'secp521r1', 'ed25519'])(
  'returns the public key of a %s pair as OpenSSL exports it',
  (kind) => {
    const { secret, publicKey } = makePair(kind);
    const privateKey = createPrivateKey({ key: Buffer.from(secret, 'base64'), format: 'der', type: 'pkcs8' });
    expect(publicKey).toBe(createPublicKey(privateKey).export({ format: 'der', type: 'spki' }).toString('base64'));
  },
);
