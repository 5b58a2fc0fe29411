import { isPlainAddress, withDefaultScheme } from '@coffer/cloud-client/plain-address';
import { badRequest, invalidField } from '@coffer/sdk';
import type { KeyAlgorithm, ManagedKeySettings, NodeIdentity } from '@coffer/sdk';

/** @throws RequestError */
export function required(settings: ManagedKeySettings, name: string): string {
  const text = settings[name];
  if (text === undefined) throw badRequest(`${name} is required`);
  return text;
}

/** A required field that becomes part of a URL. @throws RequestError */
export function identifier(settings: ManagedKeySettings, name: string, form = /^\w[\w.:-]*$/): string {
  const text = required(settings, name);
  if (!form.test(text)) throw invalidField(name, `${JSON.stringify(text)} is not valid: expected ${form.source}`);
  return text;
}

/** Reads `key_bits` or `curve`. Terraform requires `key_bits` for curves too. @throws RequestError */
export function algorithmOf(type: KeyAlgorithm['type'], { key_bits: bits, curve }: ManagedKeySettings): KeyAlgorithm {
  if (type === 'rsa') {
    if (bits === undefined) return { type, bits };
    if (!['2048', '3072', '4096'].includes(bits)) throw invalidField('key_bits', 'expected 2048, 3072 or 4096');
    return { type, bits: Number(bits) };
  }
  const size = /^(?:P-?)?(256|384|521)$/i.exec(curve ?? bits ?? '')?.[1];
  if (curve !== undefined && size === undefined) throw invalidField('curve', 'expected P256, P384 or P521');
  return { type, bits: size === undefined ? undefined : Number(size) };
}

/** The origin that gets an access token. @throws RequestError */
export function endpointOf({ endpoint }: ManagedKeySettings, standard: string): string {
  const origin = withDefaultScheme(endpoint ?? standard).replace(/\/$/, '');
  if (!/^https?:\/\/[^/\s?#@]+$/.test(origin) || isPlainAddress(origin))
    throw invalidField('endpoint', `expected an https address, such as "${standard}"`);
  return origin;
}

/** For a key without credentials of its own. @throws RequestError if it may not use those of the server */
export function requireNodeIdentity(identity: NodeIdentity, credential: string, hasCustomEndpoint: boolean): void {
  if (identity === 'never')
    throw badRequest(`${credential} is required: a key in a namespace cannot use the server's identity`);
  if (identity === 'own-places' && hasCustomEndpoint)
    throw badRequest(`${credential} is required with a custom endpoint in a namespace`);
}
