import { createDecipheriv, createHmac } from 'node:crypto';
import { wipe } from '@coffer/kernel';
import { RECORD_HEAD_BYTES } from './tls-records.ts';
import type { TlsRecord } from './tls-records.ts';

interface Suite {
  readonly cipher: 'aes-128-gcm' | 'aes-256-gcm' | 'chacha20-poly1305';
  readonly keyBytes: number;
  readonly hash: 'sha256' | 'sha384';
}

/** Those of TLS 1.3 that Node offers (RFC 8446, appendix B.4). */
const SUITES: ReadonlyMap<number, Suite> = new Map([
  [0x1301, { cipher: 'aes-128-gcm', keyBytes: 16, hash: 'sha256' }],
  [0x1302, { cipher: 'aes-256-gcm', keyBytes: 32, hash: 'sha384' }],
  [0x1303, { cipher: 'chacha20-poly1305', keyBytes: 32, hash: 'sha256' }],
]);

const TAG_BYTES = 16;
const NONCE_BYTES = 12;

/** `HKDF-Expand-Label` without a context (section 7.1), for no more than one hash gives. */
function expand(secret: Buffer, label: string, hash: string, length: number): Buffer {
  const name = Buffer.from(`tls13 ${label}`);
  const info = Buffer.concat([Buffer.of(0, length, name.length), name, Buffer.of(0, 1)]);
  return createHmac(hash, secret).update(info).digest().subarray(0, length);
}

/** Decrypts what one end sends in a handshake of TLS 1.3 (section 5.2). */
export class HandshakeCipher {
  readonly #suite: Suite;
  readonly #key: Buffer;
  readonly #nonce: Buffer;
  #records = 0;

  /** @param secret that end's handshake traffic secret @throws RangeError for a suite that is not known */
  constructor(suite: number, secret: Buffer) {
    const found = SUITES.get(suite);
    if (!found) throw new RangeError('an unknown cipher suite');
    this.#suite = found;
    this.#key = expand(secret, 'key', found.hash, found.keyBytes);
    this.#nonce = expand(secret, 'iv', found.hash, NONCE_BYTES);
  }

  /** @returns the kind and content that are inside @throws Error for what was not encrypted with this key */
  open({ whole, content }: TlsRecord): Pick<TlsRecord, 'kind' | 'content'> {
    const nonce = Buffer.from(this.#nonce);
    // Records of a handshake are far fewer than 2 to the power of 32.
    nonce.writeUInt32BE((nonce.readUInt32BE(NONCE_BYTES - 4) ^ this.#records++) >>> 0, NONCE_BYTES - 4);
    // The types of Node have an overload for each kind of cipher.
    const decipher = createDecipheriv(this.#suite.cipher as 'aes-128-gcm', this.#key, nonce, {
      authTagLength: TAG_BYTES,
    });
    decipher.setAAD(whole.subarray(0, RECORD_HEAD_BYTES));
    decipher.setAuthTag(content.subarray(-TAG_BYTES));
    const inner = Buffer.concat([decipher.update(content.subarray(0, -TAG_BYTES)), decipher.final()]);
    // The kind comes last, before zeros that hide the length.
    let end = inner.length - 1;
    while (end >= 0 && inner[end] === 0) end -= 1;
    return { kind: inner[end] ?? 0, content: inner.subarray(0, Math.max(end, 0)) };
  }

  forget(): void {
    wipe(this.#key);
    wipe(this.#nonce);
  }
}
