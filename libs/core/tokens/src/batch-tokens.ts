import { createCipheriv, createDecipheriv, createSecretKey } from 'node:crypto';
import type { DecipherGCM, KeyObject } from 'node:crypto';
import { BoundedCache, byKeyLength, usingThenWipe } from '@coffer/kernel';
import type { Random } from '@coffer/kernel';
import type { TokenEntry } from '@coffer/core-api';
import { KEY_ID_BYTES } from './batch-keys.ts';
import type { BatchKey, BatchKeyring } from './batch-keys.ts';

export const BATCH_PREFIX = 'hvb.';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const ADDITIONAL_DATA = Buffer.from('coffer batch token 1');
/** For tokens that are issued during a drill. */
const DRILL_ADDITIONAL_DATA = Buffer.from('coffer drill batch token 1');
const CACHED_MAX = 20_000;
/** Longer ones, which hold much of what somebody chose, are opened each time: so many of them would fill the memory. */
const CACHED_LENGTH_MAX = 4096;

/** What a batch token carries: all of its entry that is not derived from the token's text. */
export type BatchRecord = Omit<TokenEntry, 'saltedId'>;

/**
 * Tokens that are stored nowhere: `hvb.` and base64url of key ID ‖ nonce ‖ ciphertext ‖ tag of the entry, by
 * AES-256-GCM. The first key's ID is empty. Each text has one form: a token whose encoding is not canonical is refused.
 */
export class BatchTokens {
  readonly #derive: (purpose: string, version: number) => Uint8Array;
  readonly #derivationVersion: () => number;
  #cachedVersion = 1;
  readonly #random: Random;
  /** By salt. */
  readonly #derived = new Map<string, KeyObject>();
  #opened = new BoundedCache<string, BatchRecord>(CACHED_MAX, byKeyLength(1024));

  constructor(
    derive: (purpose: string, version: number) => Uint8Array,
    derivationVersion: () => number,
    random: Random,
  ) {
    this.#derivationVersion = derivationVersion;
    this.#derive = derive;
    this.#random = random;
  }

  seal(record: BatchRecord, key: BatchKey): string {
    this.#followRotation();
    const nonce = this.#random.bytes(NONCE_BYTES);
    const cipher = createCipheriv('aes-256-gcm', this.#secretOf(key), nonce);
    cipher.setAAD(record.isDrill ? DRILL_ADDITIONAL_DATA : ADDITIONAL_DATA);
    const sealed = [nonce, cipher.update(JSON.stringify(record)), cipher.final(), cipher.getAuthTag()];
    return BATCH_PREFIX + Buffer.concat([Buffer.from(key.id, 'hex'), ...sealed]).toString('base64url');
  }

  /** Undefined for what none of the keys sealed. The result is cached: the caller checks that it is still valid. */
  open(token: string, keys: BatchKeyring, isDrill: boolean): BatchRecord | undefined {
    this.#followRotation();
    const known = this.#opened.get(token);
    if (known) return known;
    const text = token.slice(BATCH_PREFIX.length);
    const bytes = Buffer.from(text, 'base64url');
    if (bytes.length < KEY_ID_BYTES + NONCE_BYTES + TAG_BYTES || bytes.toString('base64url') !== text) return undefined;
    const start = bytes.toString('hex', 0, KEY_ID_BYTES);
    const key = keys.find(({ id }) => start.startsWith(id));
    if (!key) return undefined;
    const [secret, sealed] = [this.#secretOf(key), bytes.subarray(key.id.length / 2)];
    const json =
      decrypt(secret, sealed, ADDITIONAL_DATA) ?? (isDrill && decrypt(secret, sealed, DRILL_ADDITIONAL_DATA));
    if (!json) return undefined;
    const record = Object.freeze({ ...(JSON.parse(json) as BatchRecord), keyVersion: key.version });
    if (token.length <= CACHED_LENGTH_MAX) this.#opened.set(token, record);
    return record;
  }

  /** Only the newest derivation key counts: whoever has an older one could forge a token, and backdate it. */
  #followRotation(): void {
    if (this.#cachedVersion === this.#derivationVersion()) return;
    this.#cachedVersion = this.#derivationVersion();
    this.#derived.clear();
    this.#opened = new BoundedCache<string, BatchRecord>(CACHED_MAX, byKeyLength(1024));
  }

  #secretOf({ salt }: BatchKey): KeyObject {
    let secret = this.#derived.get(salt);
    if (!secret) {
      const purpose = salt ? `token/batch/${salt}` : 'token/batch';
      secret = usingThenWipe(this.#derive(purpose, this.#cachedVersion), (key) => createSecretKey(key));
      this.#derived.set(salt, secret);
    }
    return secret;
  }
}

function decrypt(key: KeyObject, sealed: Buffer, additionalData: Buffer): string | undefined {
  const decipher = createDecipheriv('aes-256-gcm', key, sealed.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
  decipher.setAAD(additionalData);
  decipher.setAuthTag(sealed.subarray(sealed.length - TAG_BYTES));
  const head = decipher.update(sealed.subarray(NONCE_BYTES, sealed.length - TAG_BYTES));
  const tail = finish(decipher);
  return tail && Buffer.concat([head, tail]).toString('utf8');
}

/** The last step of GCM fails for one reason only: the tag does not fit. */
function finish(decipher: DecipherGCM): Buffer | undefined {
  try {
    return decipher.final();
  } catch {
    return undefined;
  }
}
