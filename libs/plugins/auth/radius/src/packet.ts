import { createHash, createHmac } from 'node:crypto';
import { equalInConstantTime } from '@coffer/kernel';

/** Codes of packets and of attributes (RFC 2865, 3 and 5; RFC 3579, 3.2). */
const ACCESS_REQUEST = 1;
const ACCESS_ACCEPT = 2;
const USER_NAME = 1;
const USER_PASSWORD = 2;
const NAS_PORT = 5;
const NAS_IDENTIFIER = 32;
const MESSAGE_AUTHENTICATOR = 80;

const HEAD_BYTES = 20;
const HASH_BYTES = 16;
export const PASSWORD_BYTES_MAX = 128;
export const VALUE_BYTES_MAX = 253;

export interface AccessRequest {
  readonly username: string;
  readonly password: string;
  readonly secret: string;
  readonly nasPort: number;
  /** Left out where it is empty. */
  readonly nasIdentifier: string;
  /** 0 to 255. */
  readonly identifier: number;
  /** 16 bytes that nobody can guess. */
  readonly authenticator: Uint8Array;
}

const md5 = (...parts: readonly Uint8Array[]): Buffer => {
  const hash = createHash('md5');
  for (const part of parts) hash.update(part);
  return hash.digest();
};

const attribute = (type: number, value: Uint8Array): Buffer =>
  Buffer.concat([Uint8Array.of(type, value.length + 2), value]);

/** A password as the server alone reads it (RFC 2865, 5.2). */
function hidden({ password, secret, authenticator }: AccessRequest): Buffer {
  const text = Buffer.from(password);
  const padded = Buffer.alloc(Math.max(Math.ceil(text.length / HASH_BYTES), 1) * HASH_BYTES);
  text.copy(padded);
  let before = authenticator;
  for (let at = 0; at < padded.length; at += HASH_BYTES) {
    const block = padded.subarray(at, at + HASH_BYTES);
    const mask = md5(Buffer.from(secret), before);
    for (const [index, byte] of mask.entries()) block[index] = (block[index] ?? 0) ^ byte;
    before = block;
  }
  return padded;
}

const sign = (packet: Uint8Array, secret: string): Buffer => createHmac('md5', secret).update(packet).digest();

/**
 * The packet that asks for a user. Its first attribute is a signature: who stands between the two could otherwise add
 * to the request what makes a refusal into a permission (CVE-2024-3596).
 */
export function requestPacket(request: AccessRequest): Buffer {
  const { username, nasPort, nasIdentifier, identifier, authenticator, secret } = request;
  const port = Buffer.alloc(4);
  port.writeUInt32BE(nasPort);
  const attributes = Buffer.concat([
    attribute(MESSAGE_AUTHENTICATOR, new Uint8Array(HASH_BYTES)),
    attribute(USER_NAME, Buffer.from(username)),
    attribute(USER_PASSWORD, hidden(request)),
    attribute(NAS_PORT, port),
    ...(nasIdentifier === '' ? [] : [attribute(NAS_IDENTIFIER, Buffer.from(nasIdentifier))]),
  ]);
  const packet = Buffer.concat([Uint8Array.of(ACCESS_REQUEST, identifier, 0, 0), authenticator, attributes]);
  packet.writeUInt16BE(packet.length, 2);
  packet.set(sign(packet, secret), HEAD_BYTES + 2);
  return packet;
}

export interface Answer {
  readonly isAccepted: boolean;
  /** Whether the whole packet is signed, beyond what MD5 alone can say. */
  readonly isSigned: boolean;
}

/** Undefined for a packet that is no answer of the server to this request. */
export function answerOf(packet: Buffer, request: AccessRequest): Answer | undefined {
  if (packet.length < HEAD_BYTES || packet[1] !== request.identifier) return undefined;
  const length = packet.readUInt16BE(2);
  if (length < HEAD_BYTES || length > packet.length) return undefined;
  const head = packet.subarray(0, 4);
  const attributes = packet.subarray(HEAD_BYTES, length);
  const expected = md5(head, request.authenticator, attributes, Buffer.from(request.secret));
  if (!equalInConstantTime(packet.subarray(4, HEAD_BYTES), expected)) return undefined;
  const signature = signatureIn(attributes);
  if (signature === 'broken') return undefined;
  if (signature !== undefined) {
    const unsigned = Buffer.concat([head, request.authenticator, attributes]);
    const given = Buffer.from(attributes.subarray(signature, signature + HASH_BYTES));
    unsigned.fill(0, HEAD_BYTES + signature, HEAD_BYTES + signature + HASH_BYTES);
    if (!equalInConstantTime(given, sign(unsigned, request.secret))) return undefined;
  }
  return { isAccepted: packet[0] === ACCESS_ACCEPT, isSigned: signature !== undefined };
}

/** Where the signature is among the attributes. */
function signatureIn(attributes: Buffer): number | 'broken' | undefined {
  let found: number | undefined;
  for (let at = 0; at < attributes.length;) {
    const length = attributes[at + 1] ?? 0;
    if (length < 2 || at + length > attributes.length) return 'broken';
    if (attributes[at] === MESSAGE_AUTHENTICATOR) {
      if (length !== HASH_BYTES + 2) return 'broken';
      found = at + 2;
    }
    at += length;
  }
  return found;
}
