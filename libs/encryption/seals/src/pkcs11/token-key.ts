import type { KeyService, WrappedBytes } from '@coffer/sdk';
import { isOaepHash } from './messages.ts';
import type { KeyChoice } from './messages.ts';
import type { TokenLine } from './token-line.ts';

/**
 * A key in a PKCS #11 token. What it encrypts names the key, so that a former one is found again:
 * mechanism ‖ 0 ‖ hash ‖ 0 ‖ id ‖ 0 ‖ label ‖ 0 ‖ ciphertext.
 */
export class TokenKey implements KeyService {
  readonly #line: TokenLine;
  readonly #key: KeyChoice;
  readonly #inToken: boolean;

  /** @param inToken whether the token encrypts with an RSA key, too */
  constructor(line: TokenLine, key: KeyChoice, inToken: boolean) {
    this.#line = line;
    this.#key = key;
    this.#inToken = inToken;
  }

  async encrypt(plaintext: Uint8Array, signal: AbortSignal): Promise<WrappedBytes> {
    const key = this.#key;
    const work = { kind: 'encrypt', key, bytes: plaintext, inToken: this.#inToken } as const;
    const { mechanism, bytes } = await this.#line.ask(work, signal);
    const keyId = [mechanism, key.hash, key.id, key.label, ''].join('\0');
    return { keyId, ciphertext: Buffer.concat([Buffer.from(keyId), bytes]) };
  }

  async decrypt(ciphertext: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    const [head = '', mechanism, hash, id = '', label = ''] =
      HEAD.exec(Buffer.from(ciphertext).toString('latin1')) ?? [];
    if ((mechanism !== 'AES_GCM' && mechanism !== 'RSA_PKCS_OAEP') || !isOaepHash(hash) || id + label === '')
      throw new Error('the value was not encrypted by a PKCS#11 key');
    const key = { mechanism, hash, id, label: Buffer.from(label, 'latin1').toString() } as const;
    const work = { kind: 'decrypt', key, bytes: ciphertext.subarray(head.length), own: this.#key } as const;
    return (await this.#line.ask(work, signal)).bytes;
  }

  async random(count: number, signal: AbortSignal): Promise<Uint8Array> {
    return (await this.#line.ask({ kind: 'random', count }, signal)).bytes;
  }

  close(): void {
    this.#line.close();
  }
}

const HEAD = /^(\w+)\0(\w+)\0([0-9a-f]*)\0([^\0]*)\0/;
