import { decodeUtf8 } from '@coffer/kernel';
import { X509Error, derElements } from '@coffer/x509';
import type { DerElement } from '@coffer/x509';
import { KerberosError } from './kerberos-error.ts';

/** Messages of Kerberos have at most eleven members. */
const MEMBERS_MAX = 32;

export const TAG = {
  integer: 0x02,
  bits: 0x03,
  octets: 0x04,
  objectId: 0x06,
  time: 0x18,
  text: 0x1b,
  sequence: 0x30,
  application: 0x60,
  context: 0xa0,
} as const;

/** The elements that follow each other. @throws KerberosError */
export function elementsOf(bytes: Uint8Array): readonly DerElement[] {
  try {
    return derElements(bytes, MEMBERS_MAX);
  } catch (error) {
    if (!(error instanceof X509Error)) throw error;
    throw new KerberosError(error.message);
  }
}

/** What the one element holds that `bytes` are. @throws KerberosError */
export function contentOf(bytes: Uint8Array, tag: number): Uint8Array {
  const [found, ...more] = elementsOf(bytes);
  if (found?.tag !== tag || more.length > 0) throw new KerberosError('malformed Kerberos message');
  return found.content;
}

/** A sequence whose members are numbered, as all messages of Kerberos are (RFC 4120, 5). */
export class Message {
  readonly #members: ReadonlyMap<number, Uint8Array>;

  /** @param bytes the sequence, with its tag. @throws KerberosError, as all methods */
  constructor(bytes: Uint8Array) {
    const members = elementsOf(contentOf(bytes, TAG.sequence));
    this.#members = new Map(members.map(({ tag, content }) => [tag - TAG.context, content]));
  }

  /** The message inside of `[APPLICATION number]`. */
  static ofApplication(bytes: Uint8Array, number: number): Message {
    return new Message(contentOf(bytes, TAG.application | number));
  }

  has(number: number): boolean {
    return this.#members.has(number);
  }

  /** A member as it was written, with its own tag. */
  whole(number: number): Uint8Array {
    const member = this.#members.get(number);
    if (!member) throw new KerberosError(`malformed Kerberos message: field ${String(number)} is missing`);
    return member;
  }

  message(number: number): Message {
    return new Message(this.whole(number));
  }

  octets(number: number): Uint8Array {
    return contentOf(this.whole(number), TAG.octets);
  }

  /** Of 32 bits, with or without a sign. */
  integer(number: number): number {
    const bytes = Buffer.from(contentOf(this.whole(number), TAG.integer));
    if (bytes.length === 0 || bytes.length > 5)
      throw new KerberosError('malformed Kerberos message: an integer is too long');
    return bytes.readIntBE(0, bytes.length);
  }

  text(number: number): string {
    return textOf(contentOf(this.whole(number), TAG.text));
  }

  texts(number: number): readonly string[] {
    return elementsOf(contentOf(this.whole(number), TAG.sequence)).map(({ tag, content }) => {
      if (tag !== TAG.text) throw new KerberosError('malformed Kerberos message');
      return textOf(content);
    });
  }

  /** Whether a bit of a string of bits is set; the first one is 0. */
  bit(number: number, index: number): boolean {
    const [, ...bytes] = contentOf(this.whole(number), TAG.bits);
    return ((bytes[index >> 3] ?? 0) & (0x80 >> (index & 7))) !== 0;
  }

  /** Milliseconds since 1970, of whole seconds. */
  timeMs(number: number): number {
    const text = textOf(contentOf(this.whole(number), TAG.time));
    const [, year, month, day, hour, minute, second] = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(text) ?? [];
    const ms = Date.parse(`${year ?? ''}-${month ?? ''}-${day ?? ''}T${hour ?? ''}:${minute ?? ''}:${second ?? ''}Z`);
    if (Number.isNaN(ms)) throw new KerberosError('malformed Kerberos message: invalid timestamp');
    return ms;
  }
}

/** Bytes that are no UTF-8 would all become the same sign, and so different names one. */
function textOf(bytes: Uint8Array): string {
  try {
    return decodeUtf8(bytes);
  } catch {
    throw new KerberosError('malformed Kerberos message: a name is not valid UTF-8');
  }
}
