import { constants, createHash, createPublicKey, randomBytes, verify } from 'node:crypto';
import type { ManagedKeySettings, ProviderPublicKey, KeyAlgorithm, SignatureScheme } from '@coffer/sdk';
import { Diagnosis } from './diagnosis.ts';
import type { DiagnosisStep } from './diagnosis.ts';
import type { Done, KmsLibraries, SigningKeyChoice } from './messages.ts';
import type { Pkcs11Seal } from './pkcs11.seal.ts';
import { readSigningKey } from './pkcs11.signer.ts';
import { nameOf } from './token-objects.ts';

const SAMPLE_BYTES = 32;

/** Makes the calls of a seal, with random data. @param givesEntropy whether an `entropy` stanza uses the seal */
export function diagnoseSeal(
  { access, key, inToken }: Pkcs11Seal,
  givesEntropy: boolean,
): Promise<readonly DiagnosisStep[]> {
  const diagnosis = new Diagnosis(access);
  const sample = randomBytes(SAMPLE_BYTES);
  return diagnosis.run(async () => {
    const encrypted = await diagnosis.step(
      'Encrypt',
      { kind: 'encrypt', key, bytes: sample, inToken },
      ({ mechanism = '' }) => `encrypted with CKM_${mechanism} and the key with ${nameOf(key)}`,
    );
    if (!encrypted) return;
    const { mechanism, bytes } = encrypted;
    const work = { kind: 'decrypt', key: { ...key, mechanism }, own: key, bytes } as const;
    const decrypted = await diagnosis.step('Decrypt', work, (done) => {
      if (!sample.equals(done.bytes)) throw new Error('C_Decrypt returned other data than was encrypted');
      return 'the plaintext matches';
    });
    if (!decrypted || !givesEntropy) return;
    await diagnosis.step('Generate Random', { kind: 'random', count: SAMPLE_BYTES }, (done) => {
      if (!done.bytes.some(Boolean)) throw new Error('C_GenerateRandom returned only zeros');
      return 'the token provides entropy';
    });
  });
}

/**
 * Makes the calls of a managed key, with random data. A temporary key stands in for one that would be generated.
 *
 * @param check throws for a key that the server would reject
 * @throws RequestError that names an invalid field
 */
export function diagnoseManagedKey(
  settings: ManagedKeySettings,
  libraries: KmsLibraries,
  check: (found: ProviderPublicKey, wanted: KeyAlgorithm) => void,
): Promise<readonly DiagnosisStep[]> {
  const { access, key, algorithm, scheme } = readSigningKey(settings, libraries);
  const bits = settings.allow_generate_key === 'true' ? algorithm.bits : undefined;
  const diagnosis = new Diagnosis(access);
  const checked = ({ bytes }: Done, message: string): string => {
    check({ publicKey: Buffer.from(bytes).toString('base64') }, algorithm);
    return message;
  };
  return diagnosis.run(async () => {
    const found = await diagnosis.step('Find Key', { kind: 'public-key', key }, (done) => {
      if (done.bytes.length > 0) return checked(done, `found the key with ${nameOf(key)}`);
      const missing = `the token has no private key with ${nameOf(key)}`;
      if (bits !== undefined) return `${missing} yet`;
      throw new Error(`${missing}: create it, or set allow_generate_key with curve or key_bits`);
    });
    if (!found) return;
    if (found.bytes.length > 0 || bits === undefined) return trySigning(diagnosis, key, found, scheme);
    const temporary = { type: key.type, label: `coffer-diagnose-${randomBytes(8).toString('hex')}`, id: '' };
    const work = { kind: 'generate', key, bits, temporary } as const;
    const generated = await diagnosis.step('Generate Key', work, (done) =>
      checked(done, 'generated a temporary key pair, as session objects'),
    );
    if (generated) await trySigning(diagnosis, temporary, generated, scheme);
    // Some tokens store session objects too.
    await diagnosis.step(`Delete ${temporary.label}`, { kind: 'destroy', key: temporary }, () => 'no object is left');
  });
}

async function trySigning(
  diagnosis: Diagnosis,
  key: SigningKeyChoice,
  publicKey: Done,
  { hash = 'sha256', padding = 'pkcs1v15' }: Partial<SignatureScheme>,
): Promise<void> {
  const sample = randomBytes(SAMPLE_BYTES);
  const digest = createHash(hash).update(sample).digest();
  await diagnosis.step('Sign', { kind: 'sign', key, digest, scheme: { hash, padding } }, ({ bytes }) => {
    const verifier = {
      key: createPublicKey({ key: Buffer.from(publicKey.bytes), format: 'der', type: 'spki' }),
      dsaEncoding: 'ieee-p1363' as const,
      ...(padding === 'pss' && { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: digest.length }),
    };
    if (!verify(hash, sample, verifier, bytes)) throw new Error('the result of C_Sign does not match the public key');
    return 'the signature is valid';
  });
}
