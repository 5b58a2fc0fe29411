import { AmbiguousKeyError } from './messages.ts';
import type { KeyChoice } from './messages.ts';
import type { Attribute, TokenSession } from './token-session.ts';

/** Attribute types. */
export const CKA = {
  ...{ CLASS: 0, TOKEN: 1, PRIVATE: 2, LABEL: 3, KEY_TYPE: 0x100, ID: 0x102, SENSITIVE: 0x103, EXTRACTABLE: 0x162 },
  ...{ ENCRYPT: 0x104, DECRYPT: 0x105, WRAP: 0x106, UNWRAP: 0x107, SIGN: 0x108, VERIFY: 0x10a },
  ...{ MODULUS: 0x120, MODULUS_BITS: 0x121, PUBLIC_EXPONENT: 0x122, EC_PARAMS: 0x180, EC_POINT: 0x181 },
  VALUE: 0x11,
  ALWAYS_AUTHENTICATE: 0x202,
};
/** Object classes. */
export const CKO = { data: 0, public: 2, private: 3 };

type KeyName = Pick<KeyChoice, 'label' | 'id'>;

/** For messages. */
export const nameOf = ({ label, id }: KeyName): string =>
  [label && `the label "${label}"`, id && `the id 0x${id}`].filter(Boolean).join(' and ');

/** For templates. */
export const namesOf = ({ label, id }: KeyName): readonly Attribute[] => [
  ...(label === '' ? [] : [[CKA.LABEL, Buffer.from(label)] as const]),
  ...(id === '' ? [] : [[CKA.ID, Buffer.from(id, 'hex')] as const]),
];

/** The standard pairs keys by `CKA_ID`. Some tools give all keys the same one or none, so the label counts too. */
export function publicKeyOf(session: TokenSession, privateKey: bigint, key: KeyName): bigint {
  const id = Buffer.from(session.optionalAttribute(privateKey, CKA.ID) ?? []).toString('hex');
  const type = session.attribute(privateKey, CKA.KEY_TYPE);
  let ambiguous: KeyName | undefined;
  for (const name of id === '' ? [key] : [{ label: key.label, id }, { label: '', id }, key]) {
    const [first, second] = session.find([[CKA.CLASS, CKO.public], [CKA.KEY_TYPE, type], ...namesOf(name)]);
    if (second !== undefined) ambiguous ??= name;
    else if (first !== undefined) return first;
  }
  if (!ambiguous) throw new Error(`the token has no public key with ${nameOf(key)}, or with the private key's id`);
  throw new AmbiguousKeyError(
    `the token has more than one public key with ${nameOf(ambiguous)}: give each key pair its own id`,
  );
}

/** The modulus or public exponent of an RSA key. A private key need not have the latter. */
export const rsaNumber = (session: TokenSession, privateKey: bigint, key: KeyName, type: number): Uint8Array =>
  session.optionalAttribute(privateKey, type) ?? session.attribute(publicKeyOf(session, privateKey, key), type);
