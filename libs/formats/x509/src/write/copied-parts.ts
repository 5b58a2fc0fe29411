/* Names, keys and extensions can come from a CSR. Only valid DER is signed, so that all verifiers read it alike. */
import { isUtf8 } from 'node:buffer';
import { der } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import { derElements, objectIdText } from '../der.ts';
import type { DerElement } from '../der.ts';
import { X509Error } from '../x509-error.ts';
import { extension } from './extensions.ts';

const TAGS = { boolean: 0x01, bits: 0x03, octets: 0x04, objectId: 0x06, sequence: 0x30, set: 0x31 } as const;
const TEXT_TAGS = { utf8: 0x0c, universal: 0x1c, bmp: 0x1e } as const;
const CONSTRUCTED = 0x20;

function demand(condition: boolean): asserts condition {
  if (!condition) throw new X509Error('expected valid DER');
}

/** DER writes a length with as few bytes as possible. */
function hasShortestLength({ whole, content }: DerElement): boolean {
  const isShortForm = whole.length === content.length + 2;
  // The long form is for 128 bytes or more, and has no leading zero (X.690, section 10.1).
  return isShortForm || (content.length >= 0x80 && whole[2] !== 0);
}

function membersOf(element: DerElement | undefined, tag: number): readonly DerElement[] {
  demand(element?.tag === tag && hasShortestLength(element));
  return derElements(element.content);
}

function isWellFormedValue(value: DerElement): boolean {
  const { tag, content } = value;
  if (!hasShortestLength(value)) return false;
  if (tag === TEXT_TAGS.utf8) return isUtf8(content);
  if (tag === TEXT_TAGS.bmp) return content.length % 2 === 0;
  if (tag === TEXT_TAGS.universal) return content.length % 4 === 0;
  // A postal address is a sequence of texts. A text in pieces is not DER.
  return (tag & CONSTRUCTED) === 0 || tag === TAGS.sequence;
}

function checkObjectId(element: DerElement | undefined): string {
  demand(element?.tag === TAGS.objectId);
  const text = objectIdText(element.content);
  demand(der.objectId(text).equals(element.whole));
  return text;
}

/** Reports malformed DER as the caller's mistake. */
function rejectingMalformed<T>(problem: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof X509Error ? badRequest(`${problem}: ${error.message}`) : error;
  }
}

/** Returns the name unchanged, because clients compare names byte for byte. @throws RequestError */
export function checkedName(field: string, name: Uint8Array): Uint8Array {
  return rejectingMalformed(`the ${field} name cannot be copied unchanged`, () => {
    const [whole] = derElements(name, 1);
    const attributes = membersOf(whole, TAGS.sequence).flatMap((part) => membersOf(part, TAGS.set));
    for (const attribute of attributes) {
      const [type, value, ...more] = membersOf(attribute, TAGS.sequence);
      checkObjectId(type);
      demand(value !== undefined && more.length === 0 && isWellFormedValue(value));
    }
    return name;
  });
}

/** Returns a SubjectPublicKeyInfo unchanged. OpenSSL, which has read it, also accepts BER. @throws RequestError */
export function checkedPublicKey(publicKey: Uint8Array): Uint8Array {
  return rejectingMalformed('malformed public key', () => {
    const [whole] = derElements(publicKey, 1);
    const [algorithm, key, ...more] = membersOf(whole, TAGS.sequence);
    demand(key?.tag === TAGS.bits && hasShortestLength(key) && more.length === 0);
    demand(membersOf(algorithm, TAGS.sequence).every(hasShortestLength));
    return publicKey;
  });
}

/** Returns an extension as DER. Some clients state that it is not critical, which DER omits. @throws RequestError */
export function normalizedExtension(bytes: Uint8Array): Buffer {
  return rejectingMalformed('malformed extension', () => {
    const [whole] = derElements(bytes, 1);
    demand(whole?.tag === TAGS.sequence);
    const [type, second, third] = derElements(whole.content, 3);
    const flag = third ? second : undefined;
    const value = third ?? second;
    demand(value?.tag === TAGS.octets);
    demand(flag === undefined || (flag.tag === TAGS.boolean && flag.content.length === 1));
    const isCritical = flag !== undefined && flag.content[0] !== 0;
    return extension(checkObjectId(type), isCritical, value.content);
  });
}
