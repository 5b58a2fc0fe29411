import type { PublicKey } from './public-key.ts';
import { counted, natural, uint32, uint64 } from './wire.ts';

/** What a certificate says of its key. */
export interface CertificateTerms {
  readonly kind: 'user' | 'host';
  /** Shown in the logs of `sshd`. */
  readonly keyId: string;
  /** Names of users or hosts; empty: any. */
  readonly principals: readonly string[];
  /** Seconds since 1970. */
  readonly validAfter: number;
  readonly validBefore: number;
  readonly criticalOptions: Readonly<Record<string, string>>;
  readonly extensions: Readonly<Record<string, string>>;
}

/** The issuer's part. */
export interface CertificateSigner {
  /** As `PublicKey.blob`. */
  readonly blob: Buffer;
  /** The name of the algorithm, as the signature has it. */
  readonly algorithm: string;
  sign(bytes: Uint8Array): Promise<Uint8Array>;
}

const KINDS = { user: 1, host: 2 } as const;

/**
 * Certifies a key, by OpenSSH's PROTOCOL.certkeys.
 *
 * @param nonce 32 random bytes, so that nobody can choose what is signed
 * @param serial eight random bytes
 * @returns a line as `ssh` reads it from `…-cert.pub`
 */
export async function certify(
  key: PublicKey,
  terms: CertificateTerms,
  signer: CertificateSigner,
  { nonce, serial }: { readonly nonce: Uint8Array; readonly serial: Uint8Array },
): Promise<string> {
  const name = `${key.algorithm.replace('@openssh.com', '')}-cert-v01@openssh.com`;
  const signed = Buffer.concat([
    counted(name),
    counted(nonce),
    key.blob.subarray(counted(key.algorithm).length),
    serial,
    uint32(KINDS[terms.kind]),
    counted(terms.keyId),
    counted(Buffer.concat(terms.principals.map(counted))),
    uint64(BigInt(terms.validAfter)),
    uint64(BigInt(terms.validBefore)),
    counted(optionsOf(terms.criticalOptions)),
    counted(optionsOf(terms.extensions)),
    // reserved
    counted(''),
    counted(signer.blob),
  ]);
  const raw = await signer.sign(signed);
  const signature = Buffer.concat([counted(signer.algorithm), counted(inWire(signer.algorithm, raw))]);
  return `${name} ${Buffer.concat([signed, counted(signature)]).toString('base64')}\n`;
}

/** Names in order, each once; a value is a text within a text. */
function optionsOf(options: Readonly<Record<string, string>>): Buffer {
  const pairs = Object.entries(options).sort(([one], [other]) => Buffer.compare(Buffer.from(one), Buffer.from(other)));
  return Buffer.concat(pairs.flatMap(([name, value]) => [counted(name), counted(value === '' ? '' : counted(value))]));
}

/** Signatures by curves are two numbers (RFC 5656, section 3.1.2). */
function inWire(algorithm: string, raw: Uint8Array): Uint8Array {
  if (!algorithm.startsWith('ecdsa-')) return raw;
  const half = raw.length / 2;
  return Buffer.concat([natural(raw.subarray(0, half)), natural(raw.subarray(half))]);
}
