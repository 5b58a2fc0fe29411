import { crc32c } from '@coffer/kernel';
import type { KeyService, WrappedBytes } from '@coffer/sdk';
import { CloudClient } from '@coffer/cloud-client';
import type { CloudAccess, JsonObject } from '@coffer/cloud-client';

/** A symmetric key of Google Cloud KMS; it never leaves the service. Its primary version encrypts. */
export class GoogleKey implements KeyService {
  readonly #client: CloudClient;
  readonly #endpoint: string;
  readonly #name: string;

  /**
   * @param endpoint `https://cloudkms.googleapis.com`
   * @param name `projects/…/locations/…/keyRings/…/cryptoKeys/…`
   */
  constructor(endpoint: string, name: string, access: CloudAccess) {
    this.#client = new CloudClient(access);
    this.#endpoint = endpoint;
    this.#name = name;
  }

  async encrypt(plaintext: Uint8Array, signal: AbortSignal): Promise<WrappedBytes> {
    const answer = await this.#ask('encrypt', checked('plaintext', plaintext), signal);
    const { name: keyId, verifiedPlaintextCrc32c: isVerified } = answer;
    // Google asks its clients to look at both: something between may have changed what was sent.
    if (isVerified !== true) throw new Error('Google Cloud KMS did not verify the checksum of the plaintext');
    if (typeof keyId !== 'string' || !keyId.startsWith(`${this.#name}/cryptoKeyVersions/`))
      throw new Error('Google Cloud KMS encrypted with a different key than requested');
    return { keyId, ciphertext: bytesOf('ciphertext', answer) };
  }

  async decrypt(ciphertext: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    return bytesOf('plaintext', await this.#ask('decrypt', checked('ciphertext', ciphertext), signal));
  }

  /** Of Google's hardware modules, in the region of the key. */
  async random(count: number, signal: AbortSignal): Promise<Uint8Array> {
    const [location = ''] = this.#name.split('/keyRings/');
    const url = `${this.#endpoint}/v1/${location}:generateRandomBytes`;
    return bytesOf('data', await this.#client.ask(url, { lengthBytes: count, protectionLevel: 'HSM' }, signal));
  }

  close(): void {
    this.#client.close();
  }

  #ask(doing: 'encrypt' | 'decrypt', body: JsonObject, signal: AbortSignal): Promise<JsonObject> {
    return this.#client.ask(`${this.#endpoint}/v1/${this.#name}:${doing}`, body, signal);
  }
}

/** Bytes with their checksum, whose 64 bits Google writes as text. */
const checked = (name: string, bytes: Uint8Array): JsonObject => ({
  [name]: Buffer.from(bytes).toString('base64'),
  [`${name}Crc32c`]: String(crc32c(bytes)),
});

/** @throws Error for what is not there, or was changed on its way */
export function bytesOf(name: string, answer: JsonObject): Uint8Array {
  const text = answer[name];
  if (typeof text !== 'string') throw new Error(`the response of Google Cloud KMS has no ${name}`);
  const bytes = Buffer.from(text, 'base64');
  if (String(answer[`${name}Crc32c`]) !== String(crc32c(bytes)))
    throw new Error(`the ${name} from Google Cloud KMS was corrupted in transit: checksum mismatch`);
  return bytes;
}
