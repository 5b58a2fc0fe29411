import { createCipheriv, createDecipheriv } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { secretKeyOf } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';

const ALGORITHM = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const ANOTHER_SERVER = 'the configured authentication server has changed since the login: log in again';

/**
 * Passwords of users, for the renewals of their tokens: the server outside is asked again. They are sealed for the
 * mount, so that who may read the store has not read them, and for the server that has proven them: who may change the
 * configuration would have them sent to a server of his own.
 */
export class PasswordSeal {
  readonly #mount: Pick<MountContext, 'random' | 'derive' | 'derivationVersion'>;

  constructor(mount: Pick<MountContext, 'random' | 'derive' | 'derivationVersion'>) {
    this.#mount = mount;
  }

  #key(version: number): KeyObject {
    return secretKeyOf(this.#mount.derive('login-passwords', 32, version));
  }

  /** @param server where it is, and all by which it is judged to be the right one */
  seal(password: string, server: readonly string[]): string {
    const nonce = this.#mount.random.bytes(NONCE_BYTES);
    const version = this.#mount.derivationVersion?.() ?? 1;
    const cipher = createCipheriv(ALGORITHM, this.#key(version), nonce).setAAD(Buffer.from(JSON.stringify(server)));
    const sealed = Buffer.concat([cipher.update(password, 'utf8'), cipher.final()]);
    const text = Buffer.concat([nonce, cipher.getAuthTag(), sealed]).toString('base64');
    return version === 1 ? text : `${text}:${String(version)}`;
  }

  /**
   * @param server the one that is to be asked
   * @throws RequestError `bad-request` for what this mount has not sealed, or has for another server
   */
  open(text: string, server: readonly string[]): string {
    const [sealed = '', version = '1'] = text.split(':');
    const bytes = Buffer.from(sealed, 'base64');
    const decipher = createDecipheriv(ALGORITHM, this.#key(Number(version)), bytes.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    });
    try {
      decipher.setAuthTag(bytes.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES));
      decipher.setAAD(Buffer.from(JSON.stringify(server)));
      const opened = [decipher.update(bytes.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()];
      return Buffer.concat(opened).toString('utf8');
    } catch (error) {
      throw new RequestError('bad-request', ANOTHER_SERVER, { cause: error });
    }
  }
}
