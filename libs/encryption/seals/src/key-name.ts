import { decodeUtf8Lossy } from '@coffer/kernel';

/** Where each seal's ciphertext names its key. That of AWS and Google is opaque. */
const KEY_NAMES: ReadonlyMap<string, RegExp> = new Map([
  ['transit', /^\w+:(?<version>v\d+):/],
  ['azurekeyvault', /^(?<version>[^:]+):/],
  ['static', /^(?<id>[^\0]+)\0/],
  ['pkcs11', /^\w+\0\w+\0(?<id>[0-9a-f]*)\0(?<label>[^\0]*)\0/],
]);

/** The provider's key that decrypts a ciphertext, such as `version v3`; undefined if the ciphertext does not say. */
export function keyNameOf(sealType: string, ciphertext: Uint8Array): string | undefined {
  const parts = KEY_NAMES.get(sealType)?.exec(decodeUtf8Lossy(ciphertext))?.groups;
  if (!parts) return undefined;
  return Object.entries(parts)
    .flatMap(([part, value]) => (value ? [`${part} ${value}`] : []))
    .join(', ');
}
