import { createCipheriv, createDecipheriv, createHash, createHmac } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { secretKeyOf } from '@coffer/kernel';
import type { MountContext } from '@coffer/sdk';

/** What a login that was begun has to remember. */
export interface BegunLogin {
  readonly roleName: string;
  /** Where the browser comes back to; empty where it does not (device flow). */
  readonly redirectUri: string;
  /** Hash of a secret of the client, which it shows when it fetches the token; empty if it has none. */
  readonly clientNonceHash: string;
  /** Where the login was begun, to be shown to the person who completes it. */
  readonly address: string;
  readonly deviceCode: string;
}

/** A login that was begun, and goes on. */
export interface OpenLogin extends BegunLogin {
  /** Another one for each login. */
  readonly id: string;
  readonly expiresMs: number;
  /** What the provider's token repeats: it is for this login (OpenID Connect Core 1.0, section 15.5.2). */
  readonly nonce: string;
  /** What the provider wants to see before it gives the token (PKCE, RFC 7636). */
  readonly verifier: string;
}

/** As long as people may take at the provider. */
const LOGIN_MS = 10 * 60_000;
/** So that clients of Vault know it by sight. */
const PREFIX = 'st_';
const IV_BYTES = 12;
const TAG_BYTES = 16;

/**
 * The `state` of OAuth. The login itself is in it, encrypted: strangers begin logins, and each node of a cluster may
 * hear of their end, so nothing is kept anywhere until somebody has logged in.
 */
export class LoginStates {
  readonly #mount: MountContext;

  constructor(mount: MountContext) {
    this.#mount = mount;
  }

  get #key(): KeyObject {
    return secretKeyOf(this.#mount.derive('oidc-state', 32, this.#mount.derivationVersion?.()));
  }

  /** @returns the login, and its state for the provider */
  begin(begun: BegunLogin): { readonly login: OpenLogin; readonly state: string } {
    const iv = this.#mount.random.bytes(IV_BYTES);
    const expiresMs = this.#mount.clock.nowMs() + LOGIN_MS;
    const cipher = createCipheriv('aes-256-gcm', this.#key, iv);
    const text = JSON.stringify([expiresMs, ...MEMBERS.map((name) => begun[name])]);
    const sealed = Buffer.concat([iv, cipher.update(text, 'utf8'), cipher.final(), cipher.getAuthTag()]);
    return { login: this.#opened(begun, iv, expiresMs), state: PREFIX + sealed.toString('base64url') };
  }

  /** @returns undefined for a state that this mount did not give out, or too long ago */
  open(state: string): OpenLogin | undefined {
    const sealed = Buffer.from(state.slice(PREFIX.length), 'base64url');
    if (!state.startsWith(PREFIX) || sealed.length <= IV_BYTES + TAG_BYTES) return undefined;
    const iv = sealed.subarray(0, IV_BYTES);
    const text = this.#decrypted(iv, sealed.subarray(IV_BYTES, -TAG_BYTES), sealed.subarray(-TAG_BYTES));
    if (text === undefined) return undefined;
    const [expiresMs, ...values] = JSON.parse(text) as [number, ...string[]];
    if (expiresMs <= this.#mount.clock.nowMs()) return undefined;
    const begun = Object.fromEntries(MEMBERS.map((name, at) => [name, values[at] ?? ''])) as unknown as BegunLogin;
    return this.#opened(begun, iv, expiresMs);
  }

  #decrypted(iv: Uint8Array, encrypted: Uint8Array, tag: Uint8Array): string | undefined {
    const decipher = createDecipheriv('aes-256-gcm', this.#key, iv, { authTagLength: TAG_BYTES });
    decipher.setAuthTag(tag);
    try {
      return Buffer.concat([decipher.update(encrypted), decipher.final()]).toString('utf8');
    } catch {
      // Made up, or of another mount: the caller refuses it.
      return undefined;
    }
  }

  #opened(begun: BegunLogin, iv: Uint8Array, expiresMs: number): OpenLogin {
    const id = Buffer.from(iv).toString('base64url');
    const derived = (what: string): string =>
      createHmac('sha256', this.#key).update(`${what}\0${id}`).digest('base64url');
    return { ...begun, id, expiresMs, nonce: derived('nonce'), verifier: derived('verifier') };
  }
}

const MEMBERS = [
  'roleName',
  'redirectUri',
  'clientNonceHash',
  'address',
  'deviceCode',
] as const satisfies readonly (keyof BegunLogin)[];

/** As a state holds it, and empty for none. */
export const clientNonceHash = (nonce: string | undefined): string =>
  nonce ? createHash('sha256').update(nonce).digest('base64url') : '';
