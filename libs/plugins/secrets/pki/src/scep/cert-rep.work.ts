import { X509Certificate, constants, createCipheriv, hash, publicEncrypt, randomBytes, sign } from 'node:crypto';
import { offLoopWork } from '@coffer/sdk';
import type { RawResponse } from '@coffer/sdk';
import { der, derElements } from '@coffer/x509';
import { certsOnly } from '../est/certs-only.ts';
import { MESSAGE_TYPE, OID } from './protocol.ts';
import type { Message } from './read-message.work.ts';
import type { Ra } from './registration-authority.ts';

const { sequence, set, explicit, integer, objectId, octets, printableText } = der;
const [SUCCESS, FAILURE, BAD_REQUEST] = ['0', '2', '2'];
const NONCE_BYTES = 16;
const VERSION_TAG = 0xa0;

const algorithm = (oid: string, parameters = der.nothing()): Buffer => sequence(objectId(oid), parameters);
const attribute = (oid: string, value: Uint8Array): Buffer => sequence(objectId(oid), set(value));

/** As the certificate has them: clients compare the bytes. */
function issuerAndSerial(certificate: Uint8Array): Buffer {
  const inner = (bytes: Uint8Array): Uint8Array => derElements(bytes)[0]?.content ?? bytes;
  const [serial, , issuer] = derElements(inner(inner(certificate))).filter(({ tag }) => tag !== VERSION_TAG);
  return sequence(...[issuer, serial].flatMap((element) => element?.whole ?? []));
}

function envelope({ signer, cipher }: Message, content: Buffer): Buffer {
  const certificate = Buffer.from(signer, 'base64');
  const [contentKey, iv] = [randomBytes(cipher.keyBytes), randomBytes(cipher.blockBytes)];
  const key = new X509Certificate(certificate).publicKey;
  const encryptedKey = publicEncrypt({ key, padding: constants.RSA_PKCS1_PADDING }, contentKey);
  const recipient = sequence(integer(0), issuerAndSerial(certificate), algorithm(OID.rsa), octets(encryptedKey));
  const encryption = createCipheriv(cipher.openssl, contentKey, iv);
  const ciphertext = Buffer.concat([encryption.update(content), encryption.final()]);
  const info = sequence(objectId(OID.data), algorithm(cipher.oid, octets(iv)), der.implicit(0, ciphertext));
  return sequence(objectId(OID.envelopedData), explicit(0, sequence(integer(0), set(recipient), info)));
}

/**
 * The response to a message (RFC 8894, section 3.3.2), with that message's algorithms.
 *
 * @param issued a certificate as DER in base64; without it, the one failure that all causes share
 */
export function certRep(ra: Ra, message: Message, issued?: string): RawResponse {
  const { digest } = message;
  const content = issued ? envelope(message, certsOnly([issued])) : Buffer.alloc(0);
  const attributes = [
    attribute(OID.contentType, objectId(OID.data)),
    attribute(OID.messageDigest, octets(hash(digest.openssl, content, 'buffer'))),
    attribute(OID.messageType, printableText(MESSAGE_TYPE.certRep)),
    attribute(OID.pkiStatus, printableText(issued ? SUCCESS : FAILURE)),
    ...(issued ? [] : [attribute(OID.failInfo, printableText(BAD_REQUEST))]),
    attribute(OID.transactionId, message.transactionId),
    attribute(OID.recipientNonce, message.senderNonce),
    attribute(OID.senderNonce, octets(randomBytes(NONCE_BYTES))),
  ].sort((a, b) => a.compare(b));
  const [key, certificate] = [Buffer.from(ra.secret, 'base64'), Buffer.from(ra.certificate, 'base64')];
  const signature = sign(digest.openssl, set(...attributes), { key, format: 'der', type: 'pkcs8' });
  const signer = sequence(
    integer(1),
    issuerAndSerial(certificate),
    algorithm(digest.oid),
    explicit(0, ...attributes),
    algorithm(OID.rsa),
    octets(signature),
  );
  const data = sequence(objectId(OID.data), explicit(0, octets(content)));
  const signed = sequence(integer(1), set(algorithm(digest.oid)), data, explicit(0, certificate), set(signer));
  const body = sequence(objectId(OID.signedData), explicit(0, signed));
  return { status: 200, contentType: 'application/x-pki-message', body };
}

export const writingCertRep = offLoopWork(import.meta.url, certRep);
