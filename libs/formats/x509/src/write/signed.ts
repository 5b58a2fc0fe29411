import type { KeyObject } from 'node:crypto';
import { id_RSASSA_PSS, id_mgf1 } from '@peculiar/asn1-rsa';
import { der } from '@coffer/kernel';
import { WHOLE_SIGNERS, isWholeSigner } from '../whole-signers.ts';
import type { WholeSigner } from '../whole-signers.ts';
import { signDer, signingDer } from './sign-der.work.ts';
import { managedKeysOf } from '@coffer/sdk';
import type { ManagedKeyRef, OffLoop, SystemView } from '@coffer/sdk';

/** A key that signs certificates and lists. */
export interface Signer {
  readonly type: 'rsa' | 'ec' | WholeSigner;
  readonly secret: KeyObject;
  /** 256, 384 or 512; of RSA and curves alone. */
  readonly hashBits: number;
  /** RSA alone. */
  readonly isPss: boolean;
}

/** A key in an HSM or KMS. */
export interface ExternalSigner extends Omit<Signer, 'secret'> {
  readonly sign: (content: Uint8Array) => Promise<Uint8Array>;
}

export type AnySigner = Signer | ExternalSigner;

/** Signs with a managed key. A hash or PSS padding that the key requires overrides `wanted`. */
export function managedSigner(system: SystemView, key: ManagedKeyRef, wanted: Omit<Signer, 'secret'>): ExternalSigner {
  const hash = key.scheme.hash ?? `sha${String(wanted.hashBits)}`;
  const isPss = wanted.isPss || key.scheme.padding === 'pss';
  return {
    type: wanted.type,
    hashBits: Number(hash.slice(3)),
    isPss,
    sign: (content) => managedKeysOf(system).sign(key, content, { hash, padding: isPss ? 'pss' : 'pkcs1v15' }),
  };
}

const HASHES: Readonly<
  Record<number, { readonly hash: string; readonly rsa: string; readonly ec: string; readonly oid: string }>
> = {
  256: { hash: 'sha256', rsa: '1.2.840.113549.1.1.11', ec: '1.2.840.10045.4.3.2', oid: '2.16.840.1.101.3.4.2.1' },
  384: { hash: 'sha384', rsa: '1.2.840.113549.1.1.12', ec: '1.2.840.10045.4.3.3', oid: '2.16.840.1.101.3.4.2.2' },
  512: { hash: 'sha512', rsa: '1.2.840.113549.1.1.13', ec: '1.2.840.10045.4.3.4', oid: '2.16.840.1.101.3.4.2.3' },
};

const hashOf = ({ hashBits }: AnySigner) => HASHES[hashBits] ?? { hash: 'sha256', rsa: '', ec: '', oid: '' };

/** Returns the `AlgorithmIdentifier` of a signer's signatures as DER. */
export function algorithmOf(signer: AnySigner): Buffer {
  const { explicit, integer, nothing, objectId, sequence } = der;
  if (isWholeSigner(signer.type)) return sequence(objectId(WHOLE_SIGNERS[signer.type]));
  const { rsa, ec, oid } = hashOf(signer);
  if (signer.type === 'ec') return sequence(objectId(ec));
  if (!signer.isPss) return sequence(objectId(rsa), nothing());
  // The parameters are those of RFC 4055, section 3.1.
  const hash = sequence(objectId(oid), nothing());
  const mask = sequence(objectId(id_mgf1), hash);
  const saltBytes = integer(signer.hashBits / 8);
  return sequence(objectId(id_RSASSA_PSS), sequence(explicit(0, hash), explicit(1, mask), explicit(2, saltBytes)));
}

const digestOf = (signer: AnySigner): string | null => (isWholeSigner(signer.type) ? null : hashOf(signer).hash);

/** The signature of some DER. */
export const signatureOf = (signer: AnySigner, content: Uint8Array, offLoop: OffLoop): Promise<Uint8Array> =>
  'sign' in signer ? signer.sign(content) : offLoop(signingDer, signer.secret, digestOf(signer), signer.isPss, content);

const withSignature = (signer: AnySigner, content: Uint8Array, signature: Uint8Array): Buffer =>
  der.sequence(content, algorithmOf(signer), der.bits(signature));

/** Returns content, algorithm and signature: the outer structure of a certificate, CSR or CRL. */
export async function signed(signer: AnySigner, content: Uint8Array, offLoop: OffLoop): Promise<Buffer> {
  return withSignature(signer, content, await signatureOf(signer, content, offLoop));
}

/** Does the same as `signed`, on the calling thread. */
export function signedSync(signer: Signer, content: Uint8Array): Buffer {
  return withSignature(signer, content, signDer(signer.secret, digestOf(signer), signer.isPss, content));
}
