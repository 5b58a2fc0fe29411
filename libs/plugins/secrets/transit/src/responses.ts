import { returns, schema } from '@coffer/sdk';
import type { Infer, Shape } from '@coffer/sdk';

const namedShape = {
  name: schema.string('Name of the key.'),
  type: schema.string('Type of the key.'),
};

const momentShape = {
  time: schema.string('When it happened (RFC 3339).'),
  version: schema.int('The latest version at that time.'),
};

export const keyPairShape = {
  name: schema.string('Name of the algorithm or curve.'),
  creation_time: schema.string('When the version was created (RFC 3339).'),
  public_key: schema.string('The public key, in PEM; in base64 for Ed25519.'),
  hybrid_public_key: schema.string('Always empty.'),
  certificate_chain: schema.string('Its certificates in PEM, if any were set.'),
  managed_key_id: schema.string('ID of the managed key.').optional(),
};

export const keyResponse = returns.data({
  ...namedShape,
  parameter_set: schema.string('Parameter set of a post-quantum key.').optional(),
  latest_version: schema.int('Number of the latest version.'),
  min_available_version: schema.int('Older versions were trimmed.'),
  min_decryption_version: schema.int('Oldest version that may decrypt or verify.'),
  min_encryption_version: schema.int('Oldest version that may encrypt or sign; 0 if not set.'),
  derived: schema.bool('Whether each use derives a key from its `context`.'),
  deletion_allowed: schema.bool('Whether the key may be deleted.'),
  exportable: schema.bool('Whether the key may be exported.'),
  allow_plaintext_backup: schema.bool('Whether the key may be backed up.'),
  auto_rotate_period: schema.int('Seconds between rotations; 0 for none.'),
  soft_deleted: schema.bool('Whether the key is unusable until it is restored.'),
  imported_key: schema.bool('Whether the key was imported.'),
  imported_key_allow_rotation: schema.bool('Whether the imported key may be rotated.').optional(),
  supports_encryption: schema.bool('Whether the type can encrypt.'),
  supports_decryption: schema.bool('Whether the type can decrypt.'),
  supports_signing: schema.bool('Whether the type can sign.'),
  supports_derivation: schema.bool('Whether the type can derive keys.'),
  kdf: schema.string('Key derivation function.').optional(),
  convergent_encryption: schema.bool('Whether equal plaintexts give equal ciphertexts.').optional(),
  convergent_encryption_version: schema.int('Always -1.').optional(),
  backup_info: schema.object('The last backup.', momentShape).optional(),
  restore_info: schema.object('The last restore.', momentShape).optional(),
  key_size: schema.int('Length of an HMAC key in bytes.').optional(),
  keys: schema
    .record(
      'Versions by number: a key pair, or the Unix time at which a symmetric key was created.',
      schema.union('', [schema.int(), keyPairShape]),
    )
    .optional(),
});

const encryptedShape = {
  ciphertext: schema.string('The ciphertext, with its version prefix.'),
  key_version: schema.int('Version of the key that was used.'),
};

const decryptedShape = {
  plaintext: schema.string('The plaintext, in base64.'),
};

const signedShape = {
  signature: schema.string('The signature, with its version prefix.'),
  key_version: encryptedShape.key_version,
  public_key: schema.string('The derived public key.'),
  publickey: schema.string('The derived public key, in a batch.'),
};

const hmacShape = {
  hmac: schema.string('The HMAC, with its version prefix.'),
  valid: schema.bool('Always false, and only in a batch.'),
};

const verifiedShape = {
  valid: schema.bool('Whether the signature or HMAC is valid.'),
};

const itemShape = {
  reference: schema.string('The `reference` of the input.').optional(),
  error: schema.string('Why this item failed.').optional(),
};

/** The result of any operation on one input. */
export type BatchResult = Partial<
  Infer<typeof encryptedShape & typeof decryptedShape & typeof signedShape & typeof hmacShape & typeof itemShape>
>;

/** One result, or a list of them. */
function singleOrBatch<S extends Shape>(shape: S) {
  const result = schema.partial(shape);
  const items = schema.array('With `batch_input`: one result for each input, in order.', { ...result, ...itemShape });
  return { ...result, batch_results: items.optional() };
}

export const encryptResponse = returns.data(singleOrBatch(encryptedShape));

export const decryptResponse = returns.data(singleOrBatch(decryptedShape));

export const signResponse = returns.data(singleOrBatch(signedShape));

export const hmacResponse = returns.data(singleOrBatch(hmacShape));

export const verifyResponse = returns.data(singleOrBatch(verifiedShape));

export const dataKeyResponse = returns.data({
  ...encryptedShape,
  plaintext: schema.string('The data key in base64, unless only the wrapped key was requested.').optional(),
});

export const backupResponse = returns.data({
  backup: schema.string('The key with all versions and settings, for `restore`.'),
});

export const exportResponse = returns.data({
  ...namedShape,
  keys: schema.keyValues('The key material, by version.'),
});

export const wrappingKeyResponse = returns.data({
  public_key: schema.string('The RSA key that wraps keys for import, in PEM.'),
});

export const cacheConfigResponse = returns.data({
  size: schema.int('The stored cache size.'),
});

export const keysConfigResponse = returns.data({
  disable_upsert: schema.bool('Whether `encrypt` rejects keys that do not exist.'),
});

export const csrResponse = returns.data({
  ...namedShape,
  csr: schema.string('The certificate signing request, in PEM.'),
});

export const certificateResponse = returns.data({
  ...namedShape,
  certificate_chain: schema.string('The stored certificates, in PEM.'),
  'certificate-chain': schema.string('The same as `certificate_chain`.'),
});
