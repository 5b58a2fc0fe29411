import { errors, flattenedVerify } from 'jose';
import { fitsKey, isSigningAlgorithm, SIGNING_ALGORITHMS } from '@coffer/jwt-keys';
import { parseNestedJson, signatureSemaphore } from '@coffer/sdk';
import type { Asker, JsonObject } from '@coffer/sdk';
import type { AccountKey } from './account-key.ts';
import { AcmeProblem, malformed } from './problem.ts';

/** A JWS in its flattened form (RFC 7515, section 7.2.2; RFC 8555, section 6.2), not yet checked. */
export interface SignedMessage {
  readonly protected: string;
  readonly payload: string;
  readonly signature: string;
  readonly header: JsonObject;
}

/** In bytes. A request for 100 names with a key of 4096 bits has about 10,000. */
const MESSAGE_MAX = 32 * 1024;

/** Whether a value is a JSON object. */
export const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const textOf = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

/** @throws AcmeProblem */
export function readMessage(body: Uint8Array): SignedMessage {
  if (body.length > MESSAGE_MAX) throw malformed(`the message has more than ${String(MESSAGE_MAX)} bytes`);
  const parsed = parseNestedJson(Buffer.from(body).toString('utf8'));
  if (!isObject(parsed)) throw malformed('expected a JWS as a JSON object');
  return messageOf(parsed);
}

/** @throws AcmeProblem */
export function messageOf(parsed: JsonObject): SignedMessage {
  const part = (name: 'protected' | 'payload' | 'signature'): string => {
    const text = parsed[name];
    if (text === undefined) throw malformed(`missing required field '${name}'`);
    if (typeof text !== 'string') throw malformed(`failed to parse '${name}' field`);
    return text;
  };
  const encoded = part('protected');
  if (parsed.header !== undefined) throw malformed('request had unprotected headers');
  if (parsed.signatures !== undefined) throw malformed('request had multiple signatures');
  const header = parseNestedJson(Buffer.from(encoded, 'base64url').toString('utf8'));
  if (!isObject(header)) throw malformed("failed to json unmarshal 'protected'");
  return { protected: encoded, payload: part('payload'), signature: part('signature'), header };
}

/**
 * Signatures are checked on the threads on which the storage writes. Those of the large curves take milliseconds, and
 * strangers choose the curve: so they are checked one at a time.
 */
const DEAR_CHECKS = signatureSemaphore();

/**
 * What a message says, once its signature was checked.
 *
 * @returns undefined for an empty payload: the client only reads
 * @throws AcmeProblem; RequestError as `signatureSemaphore`
 */
export async function verifiedPayload(
  message: SignedMessage,
  { key }: AccountKey,
  asker: Asker,
): Promise<JsonObject | undefined> {
  const { alg } = message.header;
  if (!isSigningAlgorithm(alg) || !fitsKey(alg, key))
    throw new AcmeProblem('badSignatureAlgorithm', 'alg: the JWS algorithm does not match the key type', {
      members: { algorithms: SIGNING_ALGORITHMS },
    });
  const { protected: header, payload, signature } = message;
  const check = (): Promise<unknown> =>
    flattenedVerify({ protected: header, payload, signature }, key, { algorithms: [alg] });
  try {
    await (alg === 'ES384' || alg === 'ES512' ? DEAR_CHECKS.run(asker, check) : check());
  } catch (error) {
    if (error instanceof errors.JOSEError) throw malformed('failed to verify signature');
    throw error;
  }
  if (payload === '') return undefined;
  const said = parseNestedJson(Buffer.from(payload, 'base64url').toString('utf8'));
  if (!isObject(said)) throw malformed("failed to json unmarshal 'payload'");
  return said;
}
