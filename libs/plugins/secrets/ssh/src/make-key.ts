import { createPrivateKey } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { badRequest } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import { makingPair } from '@coffer/x509';
import { CURVES } from './curves.ts';
import type { Ssh } from './ssh.ts';

/** Larger ones take minutes. */
const RSA_BITS_MAX = 8192;

/**
 * Makes a key.
 *
 * @param type `rsa`, `ec`, `ed25519`, or SSH's name of an algorithm
 * @param bits 0 for the usual ones
 * @throws RequestError for what cannot be made, or is too weak
 */
export async function makeKey(
  { rsaBits }: Ssh,
  { type, bits }: { readonly type: string; readonly bits: number },
  { offLoop }: RequestContext,
): Promise<KeyObject> {
  const { secret } = await offLoop(makingPair, kindOf(type, bits) || rsaBits);
  return createPrivateKey({ key: Buffer.from(secret, 'base64'), format: 'der', type: 'pkcs8' });
}

/** As `makePair` wants it; 0 for RSA of the usual length. */
function kindOf(type: string, bits: number): number | string {
  if (type === 'ed25519' || type === 'ssh-ed25519') return 'ed25519';
  if (type === 'rsa' || type === 'ssh-rsa') {
    if (bits !== 0 && bits < 2048)
      throw badRequest(`refusing to generate weak ${type} key: ${String(bits)} bits < 2048 bits`);
    if (bits > RSA_BITS_MAX) throw badRequest(`${type} keys have ${String(RSA_BITS_MAX)} bits at most`);
    return bits;
  }
  const named = /^ecdsa-sha2-nistp(256|384|521)$/.exec(type)?.[1];
  if (type !== 'ec' && named === undefined) throw badRequest(`unknown ssh key pair algorithm: ${type}`);
  const length = Number(named ?? bits) || 256;
  const curve = [...CURVES.values()].find((each) => each.bits === length)?.crv;
  if (curve === undefined) throw badRequest(`unknown ECDSA key pair algorithm and bits: ${type} / ${String(bits)}`);
  return curve;
}
