import { createHmac } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { equalInConstantTime, secretKeyOf } from '@coffer/kernel';
import { singleton } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';

/**
 * Of the nonces that are good: each active node begins one of its own, since it does not know what was used before it.
 * Stored, so that standbys give out nonces, too.
 */
export const nonceEpoch = singleton<{ readonly id: string }>('acme/nonces');

const LIFE_MS = 15 * 60_000;
/** By how much the clock of the node that gave it out may be ahead. */
const SKEW_MS = 60_000;
/** Of those that are remembered. */
const USED_MAX = 200_000;

const TIME_BYTES = 6;
const CHANCE_BYTES = 12;
const PROOF_BYTES = 16;

/**
 * Numbers that are good once (RFC 8555, section 6.5). Any node makes them, by a key that all have, and keeps nothing of
 * them. The active node, where all signed requests are answered, remembers those that were used.
 */
export class Nonces {
  readonly #mount: MountContext;
  /** With the requests that used them: a handler may run again. The older half goes when the newer one is full. */
  #used = new Map<string, string>();
  #usedBefore = new Map<string, string>();
  #turnedMs = 0;
  /** Nonces up to this time are refused: which of them were used is forgotten. */
  #forgottenMs = 0;
  #newestMs = 0;

  constructor(mount: MountContext) {
    this.#mount = mount;
  }

  get #key(): KeyObject {
    return secretKeyOf(this.#mount.derive('acme-nonce', 32, this.#mount.derivationVersion?.()));
  }

  /** @param epoch as it is stored */
  make(epoch: string): string {
    const content = Buffer.alloc(TIME_BYTES + CHANCE_BYTES);
    content.writeUIntBE(this.#mount.clock.nowMs(), 0, TIME_BYTES);
    content.set(this.#mount.random.bytes(CHANCE_BYTES), TIME_BYTES);
    return Buffer.concat([content, this.#proofOf(epoch, content)]).toString('base64url');
  }

  /** Uses a nonce up. @returns whether it was good, for this request */
  use(epoch: string, nonce: string, requestId: string): boolean {
    const bytes = Buffer.from(nonce, 'base64url');
    const content = bytes.subarray(0, TIME_BYTES + CHANCE_BYTES);
    // Another spelling of the same bytes would be another nonce.
    if (bytes.length !== TIME_BYTES + CHANCE_BYTES + PROOF_BYTES || bytes.toString('base64url') !== nonce) return false;
    if (!equalInConstantTime(bytes.subarray(content.length), this.#proofOf(epoch, content))) return false;
    const madeMs = content.readUIntBE(0, TIME_BYTES);
    const nowMs = this.#mount.clock.nowMs();
    if (madeMs < nowMs - LIFE_MS || madeMs > nowMs + SKEW_MS || madeMs <= this.#forgottenMs) return false;
    const user = this.#used.get(nonce) ?? this.#usedBefore.get(nonce);
    if (user !== undefined) return user === requestId;
    this.#makeRoom(nowMs);
    this.#used.set(nonce, requestId);
    this.#newestMs = Math.max(this.#newestMs, madeMs);
    return true;
  }

  #makeRoom(nowMs: number): void {
    const isOld = nowMs - this.#turnedMs > LIFE_MS + SKEW_MS;
    if (!isOld && this.#used.size < USED_MAX / 2) return;
    if (!isOld && this.#usedBefore.size > 0) this.#forgottenMs = this.#newestMs;
    this.#usedBefore = this.#used;
    this.#used = new Map();
    this.#turnedMs = nowMs;
  }

  #proofOf(epoch: string, content: Uint8Array): Buffer {
    return createHmac('sha256', this.#key).update(epoch).update(content).digest().subarray(0, PROOF_BYTES);
  }
}
