import { createPrivateKey, createPublicKey } from 'node:crypto';
import { onceForEach, usingThenWipe } from '@coffer/kernel';
import { badRequest, definePath, field, managedKeysOf, rejectInFipsMode } from '@coffer/sdk';
import type { DataOf, MountContext, RequestContext } from '@coffer/sdk';
import { checkKey, checkWanted } from './allowed-key.ts';
import { certify } from './certificate.ts';
import type { CertificateSigner } from './certificate.ts';
import { findIssuer } from './issuers.ts';
import type { Issuer } from './issuers.ts';
import { makeKey } from './make-key.ts';
import { writePrivateKey } from './private-key.ts';
import { lineOf, publicBlob, readPublicKey } from './public-key.ts';
import type { PublicKey } from './public-key.ts';
import { roles } from './role.ts';
import { HASHES, signingBytes } from './sign.work.ts';
import { termFields, termsFor } from './terms.ts';
import type { Asked, SentTerms } from './terms.ts';
import { WireError } from './wire.ts';
import type { Ssh } from './ssh.ts';
import { issueResponse, signResponse } from './responses.ts';

// Parsing a key takes longer than signing with it, so an issuer's keys are kept as long as its stored record.
const publicKeyOf = onceForEach(({ publicKey }: Issuer) => readPublicKey(publicKey));
const privateKeyOf = onceForEach(({ secret }: Issuer) =>
  usingThenWipe(Buffer.from(secret, 'base64'), (key) => createPrivateKey({ key, format: 'der', type: 'pkcs8' })),
);

/** @throws RequestError where the role wants an algorithm that the issuer's key does not have */
function signerFor(
  { system }: MountContext,
  issuer: Issuer,
  wanted: string,
  { offLoop }: RequestContext,
): CertificateSigner {
  const { blob, algorithm: own, family } = publicKeyOf(issuer);
  if (family !== 'rsa' && wanted !== 'default')
    throw badRequest(`algorithm_signer of the role is ${wanted}, for RSA keys, and the issuer's key is ${own}`);
  const { managedKey } = issuer;
  const ofRsa = managedKey?.scheme.hash === 'sha512' ? 'rsa-sha2-512' : 'rsa-sha2-256';
  const algorithm = family !== 'rsa' ? own : wanted === 'default' ? ofRsa : wanted;
  if (managedKey) {
    const options = { hash: HASHES[algorithm] ?? algorithm, padding: 'pkcs1v15', encoding: 'ieee-p1363' } as const;
    return { blob, algorithm, sign: (bytes) => managedKeysOf(system).sign(managedKey, bytes, options) };
  }
  return { blob, algorithm, sign: (bytes) => offLoop(signingBytes, privateKeyOf(issuer), bytes, algorithm) };
}

async function signed(
  mount: MountContext,
  asked: Asked,
  sent: SentTerms,
  context: RequestContext,
): Promise<DataOf<typeof signResponse>> {
  const terms = await termsFor(mount, asked, sent, context);
  const { id, issuer } = await findIssuer(context.view, asked.role.issuer_ref);
  if (asked.role.algorithm_signer === 'ssh-rsa')
    rejectInFipsMode('algorithm_signer ssh-rsa (SHA-1)', 'set rsa-sha2-256 in the role');
  const signer = signerFor(mount, issuer, asked.role.algorithm_signer, context);
  const serial = mount.random.bytes(8);
  const line = await certify(asked.key, terms, signer, { nonce: mount.random.bytes(32), serial });
  return { issuer_id: id, serial_number: Buffer.from(serial).readBigUInt64BE().toString(16), signed_key: line };
}

function keyFrom(line: string): PublicKey {
  if (line === '') throw badRequest('missing public_key');
  try {
    return readPublicKey(line);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw badRequest(`failed to parse public_key as SSH key: ${error.message}`);
  }
}

export const signPath = definePath('sign/:role', {
  fields: {
    role: field.name('Name of the role.'),
    public_key: field.string('Public key to sign, in authorized_keys format.', { default: '' }),
    ...termFields,
  },
  work: 'credential-signing',
  dependsOn: (_: Ssh, { role }, { view }) => roles.has(view, role),
  limitedBy: ['roles/:role'],
  help: { synopsis: 'Signs an SSH public key.' },
  update: {
    summary: 'The signed certificate',
    runs: 'any',
    response: signResponse,
    handler: async ({ mount }: Ssh, { role: name, public_key: line, ...sent }, context) => {
      const role = await roles.get(context.view, name);
      if (!role) throw badRequest(`Unknown role: ${name}`);
      const key = keyFrom(line);
      if (role.key_type !== 'ca') throw badRequest(`cert_type '${sent.cert_type}' is not allowed by role`);
      checkKey(role.allowed_user_key_lengths, key);
      return { data: await signed(mount, { name, role, key }, sent, context) };
    },
  },
});

export const issuePath = definePath('issue/:role', {
  fields: {
    role: field.name('Name of the role.'),
    key_type: field.string('Key type: rsa, ec or ed25519.', { default: 'rsa' }),
    key_bits: field.int('Key size in bits; 0 for the default of the key type.', { default: 0 }),
    ...termFields,
  },
  work: 'credential-signing',
  dependsOn: (_: Ssh, { role }, { view }) => roles.has(view, role),
  limitedBy: ['roles/:role'],
  help: {
    synopsis: 'Generates an SSH key pair with a certificate.',
    description: 'The private key is returned once and not stored. Prefer sign if the client can generate its own key.',
  },
  secretAnswer: true,
  update: {
    summary: 'A new key, and a certificate for it',
    runs: 'any',
    response: issueResponse,
    handler: async (ssh: Ssh, { role: name, key_type: type, key_bits: bits, ...sent }, context) => {
      const role = await roles.get(context.view, name);
      if (!role) throw badRequest(`unknown role: ${name}`);
      if (role.key_type !== 'ca') throw badRequest(`role key type '${role.key_type}' not allowed to issue key pairs`);
      checkWanted(role.allowed_user_key_lengths, type, bits);
      const secret = await makeKey(ssh, { type, bits }, context);
      const key = readPublicKey(lineOf(publicBlob(createPublicKey(secret))));
      const data = await signed(ssh.mount, { name, role, key }, sent, context);
      const pem = writePrivateKey(secret, ssh.mount.random.bytes(4));
      return { data: { ...data, private_key: pem, private_key_type: type } };
    },
  },
});
