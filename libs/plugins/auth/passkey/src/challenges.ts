import { createHmac } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import type { Ending } from '@coffer/browser-login';
import { equalInConstantTime, secretKeyOf } from '@coffer/kernel';
import type { MountContext } from '@coffer/sdk';

const NONCE_BYTES = 16;
const TIME_BYTES = 6;
const MAC_BYTES = 16;
/** As long as people may look for their key. */
const GOOD_MS = 10 * 60_000;

/**
 * What passkeys sign (Web Authentication Level 3, section 13.4.3). A challenge says itself until when it is good, and
 * that this mount made it: strangers begin logins, and nothing is kept of these.
 */
export class Challenges {
  readonly #mount: Pick<MountContext, 'clock' | 'random' | 'derive' | 'derivationVersion'>;

  constructor(mount: Pick<MountContext, 'clock' | 'random' | 'derive' | 'derivationVersion'>) {
    this.#mount = mount;
  }

  get #key(): KeyObject {
    return secretKeyOf(this.#mount.derive('passkey-challenges', 32, this.#mount.derivationVersion?.()));
  }

  /** @param purpose what alone it can be used for */
  make(purpose: string): Uint8Array<ArrayBuffer> {
    const time = Buffer.alloc(TIME_BYTES);
    time.writeUIntBE(Math.floor(this.#mount.clock.nowMs() + GOOD_MS), 0, TIME_BYTES);
    const said = Buffer.concat([this.#mount.random.bytes(NONCE_BYTES), time]);
    return new Uint8Array(Buffer.concat([said, this.#macOf(purpose, said)]));
  }

  /** @returns undefined for one that this mount did not make for it, or too long ago */
  open(purpose: string, challenge: string): Ending | undefined {
    const bytes = Buffer.from(challenge, 'base64url');
    if (bytes.length !== NONCE_BYTES + TIME_BYTES + MAC_BYTES) return undefined;
    const said = bytes.subarray(0, NONCE_BYTES + TIME_BYTES);
    const expiresMs = said.readUIntBE(NONCE_BYTES, TIME_BYTES);
    const isOwn = equalInConstantTime(this.#macOf(purpose, said), bytes.subarray(said.length));
    if (!isOwn || expiresMs <= this.#mount.clock.nowMs()) return undefined;
    return { id: said.subarray(0, NONCE_BYTES).toString('base64url'), expiresMs };
  }

  #macOf(purpose: string, said: Uint8Array): Uint8Array {
    const mac = createHmac('sha256', this.#key).update(`${purpose}\0`).update(said).digest();
    return mac.subarray(0, MAC_BYTES);
  }
}
