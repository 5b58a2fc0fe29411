import { createHash, createSecretKey, hash } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { BoundedCache, byteSlices, forEachSharing } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { ForwardSlot, Request } from '@coffer/sdk';

/** Of requests that nodes forward, by node: each node uses its places again and again. */
export const SLOTS = 'core/receipts/slots/';
/** Of requests that their clients gave a key. */
const KEYS = 'core/receipts/keys/';

/** Where the receipt of a request lies, and by what it is known. */
export interface Place {
  /** In the store. */
  readonly key: string;
  /** See `StoredReceipt`. */
  readonly by: string;
  readonly number: number;
  /** Encrypts the answer. It comes from what only the sender knows, and is never stored. */
  readonly cipherKey: KeyObject;
  /** Of a client's key: its receipt ends by itself. */
  readonly name?: string;
}

/** Sessions of standbys that are remembered: each has one at a time. */
const SESSIONS_MAX = 64;

/** The places that standbys gave to the requests that they forward. */
export class SlotPlaces {
  readonly #sessions = new BoundedCache<string, Pick<Place, 'by' | 'cipherKey'>>(SESSIONS_MAX);

  of({ node, place, session, number }: ForwardSlot): Place {
    let known = this.#sessions.get(session);
    if (!known) {
      known = { by: hash('sha256', session, 'base64url'), cipherKey: createSecretKey(session, 'base64url') };
      this.#sessions.set(session, known);
    }
    return { key: `${SLOTS}${node}/${String(place)}`, by: known.by, number, cipherKey: known.cipherKey };
  }
}

/** Long enough that nobody finds it by chance. */
const KEY_FORM = /^[\x21-\x7e]{16,255}$/;

export const placeOfName = (name: string): string => KEYS + name;

/**
 * The place of a request by the key that its client gave it. It depends on the token, too: who knows the key alone
 * learns nothing.
 *
 * @param given the header `Idempotency-Key`
 * @throws RequestError `bad-request`
 */
export async function keyPlace(request: Request, given: unknown): Promise<Place> {
  if (typeof given !== 'string' || !KEY_FORM.test(given))
    throw badRequest('Idempotency-Key: expected 16 to 255 visible ASCII characters without spaces');
  const secret = await digestOf('key', given, request.token?.reveal() ?? '');
  const name = (await digestOf('name', secret)).toString('base64url');
  return {
    key: placeOfName(name),
    by: await contentOf(request),
    number: 0,
    cipherKey: createSecretKey(secret),
    name,
  };
}

/** What is asked for: one key does not stand for two requests. */
async function contentOf({ operation, namespace, path, data, rawBody, wrapTtlSeconds }: Request): Promise<string> {
  const body = rawBody?.length ? rawBody : JSON.stringify(data);
  // An answer that may only be told wrapped is not told in the clear.
  return (await digestOf(operation, namespace.id, path, body, String(wrapTtlSeconds))).toString('base64url');
}

/** SHA-256. The length before each part keeps them apart. */
async function digestOf(...parts: readonly (string | Uint8Array)[]): Promise<Buffer> {
  const digest = createHash('sha256');
  for (const part of parts) {
    digest.update(`${String(Buffer.byteLength(part))}:`);
    if (typeof part === 'string') digest.update(part);
    else await forEachSharing(byteSlices(part), (slice) => digest.update(slice));
  }
  return digest.digest();
}
