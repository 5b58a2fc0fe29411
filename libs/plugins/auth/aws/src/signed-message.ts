import { createHash, verify } from 'node:crypto';
import type { X509Certificate } from 'node:crypto';
import { Constructed, Integer, ObjectIdentifier, OctetString, fromBER } from 'asn1js';
import type { BaseBlock } from 'asn1js';

const SIGNED_DATA = '1.2.840.113549.1.7.2';
const MESSAGE_DIGEST = '1.2.840.113549.1.9.4';
/**
 * Hashes by OID, and with which keys they count. AWS signs with DSA and SHA-1, too: nobody but AWS chooses what is
 * signed there, so nobody makes two documents of one hash.
 */
const HASHES: Readonly<Record<string, readonly [hash: string, keys: readonly string[]]>> = {
  '1.3.14.3.2.26': ['sha1', ['dsa']],
  '2.16.840.1.101.3.4.2.1': ['sha256', ['dsa', 'rsa']],
};
const SET_OF = 0x31;

/** A message with one signature (CMS, RFC 5652, section 5). */
interface SignedMessage {
  readonly content: Uint8Array;
  readonly serialNumber: bigint;
  readonly hashOid: string;
  /** What the signature covers: attributes, one of which is the hash of the content. */
  readonly attributes: Uint8Array;
  readonly contentHash: Uint8Array;
  readonly signature: Uint8Array;
}

/**
 * What a signed message holds.
 *
 * @param der with lengths that may be indefinite, as AWS writes them
 * @returns undefined unless one of the certificates has signed it
 */
export function signedContent(der: Uint8Array, signers: readonly X509Certificate[]): Uint8Array | undefined {
  const message = readMessage(der);
  const signer = signers.find(({ serialNumber }) => BigInt(`0x${serialNumber}`) === message?.serialNumber);
  const [hash, keys = []] = HASHES[message?.hashOid ?? ''] ?? [];
  if (!message || !signer || hash === undefined) return undefined;
  const { publicKey } = signer;
  if (!keys.includes(publicKey.asymmetricKeyType ?? '')) return undefined;
  const { content, contentHash, attributes, signature } = message;
  const isWhole = createHash(hash).update(content).digest().equals(contentHash);
  return isWhole && verify(hash, attributes, publicKey, signature) ? content : undefined;
}

const within = (block: BaseBlock | undefined): readonly BaseBlock[] =>
  block instanceof Constructed ? block.valueBlock.value : [];
const oidOf = (block: BaseBlock | undefined): string => (block instanceof ObjectIdentifier ? block.getValue() : '');
const bytesOf = (block: BaseBlock | undefined): Uint8Array =>
  block instanceof OctetString ? new Uint8Array(block.getValue()) : new Uint8Array();

/** @returns undefined for anything else, and for one without attributes or with several signatures */
function readMessage(der: Uint8Array): SignedMessage | undefined {
  const [type, wrapped] = within(fromBER(der).result);
  if (oidOf(type) !== SIGNED_DATA) return undefined;
  const parts = within(within(wrapped)[0]);
  const [, contentPart] = within(parts[2]);
  const [signer, ...others] = within(parts.at(-1));
  const [, issuerAndSerial, hash, attributes, , signature, ...rest] = within(signer);
  const [, serial] = within(issuerAndSerial);
  if (!(serial instanceof Integer) || !attributes || !signature || others.length + rest.length > 0) return undefined;
  const digest = within(attributes).find((attribute) => oidOf(within(attribute)[0]) === MESSAGE_DIGEST);
  // They are signed as the set that they are, not with the tag of their place.
  const covered = Uint8Array.from(attributes.valueBeforeDecodeView);
  covered[0] = SET_OF;
  return {
    content: bytesOf(within(contentPart)[0]),
    serialNumber: BigInt(`0x${Buffer.from(serial.valueBlock.valueHexView).toString('hex') || '0'}`),
    hashOid: oidOf(within(hash)[0]),
    attributes: covered,
    contentHash: bytesOf(within(within(digest)[1])[0]),
    signature: bytesOf(signature),
  };
}
