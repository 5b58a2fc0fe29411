import { badRequest } from '@coffer/sdk';
import type { Family, PublicKey } from './public-key.ts';
import type { KeyLengths } from './role.ts';

/** How roles may name a family, beside the algorithm. */
const NAMES: Readonly<Record<Family, readonly string[]>> = {
  rsa: ['rsa'],
  ecdsa: ['ecdsa', 'ec'],
  ed25519: ['ed25519', 'ssh-ed25519'],
};

/** Whether a role certifies keys of this kind and length. @throws RequestError where it does not */
export function checkKey(lengths: KeyLengths, { algorithm, family, bits }: PublicKey): void {
  if (Object.keys(lengths).length === 0) return;
  const refused = 'public_key failed to meet the key requirements';
  const names = [...NAMES[family], algorithm].filter((name) => Object.hasOwn(lengths, name));
  if (names.length === 0) throw badRequest(`${refused}: key of type ${family} is not allowed`);
  // The name of a curve's algorithm says its length.
  const fits = names.some((name) => family === 'ed25519' || name.startsWith('ecdsa-') || lengths[name]?.includes(bits));
  if (!fits) throw badRequest(`${refused}: key is of an invalid size: ${String(bits)}`);
}

/** The same of a key that is yet to be made, by what the caller asked for. @throws RequestError */
export function checkWanted(lengths: KeyLengths, type: string, bits: number): void {
  if (Object.keys(lengths).length === 0) return;
  // The name of a curve's algorithm says its length, whatever else is asked for.
  const curve = /^ecdsa-sha2-nistp(\d+)$/.exec(type)?.[1];
  const family = curve
    ? 'ecdsa'
    : ((Object.keys(NAMES) as Family[]).find((each) => NAMES[each].includes(type)) ?? 'rsa');
  const length = curve ? Number(curve) : bits;
  const names = [type, ...NAMES[family]].filter((name) => Object.hasOwn(lengths, name));
  if (names.length === 0) throw badRequest('provided key_type value not in allowed_user_key_types');
  if (!names.some((name) => lengths[name]?.includes(length)))
    throw badRequest("provided key_bits value not in list of role's allowed_user_key_types");
}
