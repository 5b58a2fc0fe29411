import { createHash, generateKeyPairSync, randomBytes, sign } from 'node:crypto';
import type { KeyObject } from 'node:crypto';

const PRESENT = 0x01;
const VERIFIED = 0x04;
const WITH_KEY = 0x40;

/** What a test changes of an honest answer. */
interface Lies {
  readonly origin?: string;
  readonly isVerified?: boolean;
  readonly counter?: number;
  readonly userHandle?: string;
  /** COSE, in place of its own. */
  readonly publicKey?: Uint8Array;
}

type Options = Readonly<Record<string, unknown>>;

const sha256 = (data: string | Uint8Array): Buffer => createHash('sha256').update(data).digest();
const base64url = (data: string | Uint8Array): string => Buffer.from(data).toString('base64url');
const uint = (value: number, bytes: number): Buffer => {
  const buffer = Buffer.alloc(bytes);
  buffer.writeUIntBE(value, 0, bytes);
  return buffer;
};

/** A browser with a security key: one passkey, whose answers may lie. */
export class Authenticator {
  readonly id = randomBytes(16);
  readonly #origin: string;
  readonly #key: KeyObject;
  readonly #point: Buffer;
  #userHandle = '';
  #counter = 0;

  constructor(origin: string) {
    this.#origin = origin;
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    this.#key = privateKey;
    const { x = '', y = '' } = publicKey.export({ format: 'jwk' });
    const [first, second] = [Buffer.from(x, 'base64url'), Buffer.from(y, 'base64url')];
    // COSE (RFC 9053): an ES256 key on P-256.
    this.#point = Buffer.concat([
      Buffer.from('a5010203262001215820', 'hex'),
      first,
      Buffer.from('225820', 'hex'),
      second,
    ]);
  }

  /** `navigator.credentials.create`, as JSON. */
  create({ challenge, rp, user }: Options, lies: Lies = {}): Options {
    this.#userHandle = (user as { readonly id: string }).id;
    const key = Buffer.concat([Buffer.alloc(16), uint(this.id.length, 2), this.id, lies.publicKey ?? this.#point]);
    const said = Buffer.concat([this.#said((rp as { readonly id: string }).id, WITH_KEY, lies), key]);
    const attestation = Buffer.concat([
      Buffer.from('a363666d74646e6f6e656761747453746d74a068617574684461746159', 'hex'),
      uint(said.length, 2),
      said,
    ]);
    const clientDataJSON = this.#clientData('webauthn.create', challenge, lies);
    return this.#credential({ clientDataJSON, attestationObject: base64url(attestation), transports: ['usb'] });
  }

  /** `navigator.credentials.get`, as JSON. */
  get({ challenge, rpId }: Options, lies: Lies = {}): Options {
    const said = this.#said(String(rpId), 0, lies);
    const clientDataJSON = this.#clientData('webauthn.get', challenge, lies);
    const signed = Buffer.concat([said, sha256(Buffer.from(clientDataJSON, 'base64url'))]);
    return this.#credential({
      clientDataJSON,
      authenticatorData: base64url(said),
      signature: base64url(sign('sha256', signed, this.#key)),
      userHandle: lies.userHandle ?? this.#userHandle,
    });
  }

  #credential(response: Options): Options {
    const id = base64url(this.id);
    return { id, rawId: id, type: 'public-key', clientExtensionResults: {}, response };
  }

  #said(rpId: string, flags: number, { isVerified = true, counter = ++this.#counter }: Lies): Buffer {
    const all = flags | PRESENT | (isVerified ? VERIFIED : 0);
    return Buffer.concat([sha256(rpId), Buffer.of(all), uint(counter, 4)]);
  }

  #clientData(type: string, challenge: unknown, { origin = this.#origin }: Lies): string {
    return base64url(JSON.stringify({ type, challenge, origin, crossOrigin: false }));
  }
}
