import type { Data } from '@coffer/api-types';

/** `transit/keys/NAME`, as far as the page uses it. */
export type TransitKey = Pick<
  Data<'GET {transit}/keys/{name}'>,
  | 'type'
  | 'latest_version'
  | 'min_available_version'
  | 'min_decryption_version'
  | 'min_encryption_version'
  | 'auto_rotate_period'
  | 'derived'
  | 'soft_deleted'
  | 'supports_encryption'
  | 'supports_signing'
  | 'keys'
>;

export interface KeyVersion {
  readonly number: number;
  readonly state: 'newest' | 'older' | 'refused';
  /** Undefined of those that are refused. */
  readonly made: string | number | undefined;
}

/** All versions that are kept, the newest first. */
export function versionsOf(key: TransitKey): readonly KeyVersion[] {
  const first = Math.max(1, key.min_available_version);
  return Array.from({ length: key.latest_version - first + 1 }, (_, at) => {
    const number = key.latest_version - at;
    const told = key.keys?.[String(number)];
    return {
      number,
      state: number < key.min_decryption_version ? 'refused' : number === key.latest_version ? 'newest' : 'older',
      made: typeof told === 'number' ? told * 1000 : told?.creation_time,
    };
  });
}

/** The body that makes a version the smallest one allowed. The smallest that encrypts may not lie below it. */
export const allowedFrom = (
  key: TransitKey,
  version: number,
): { readonly min_decryption_version: number; readonly min_encryption_version?: number } => ({
  min_decryption_version: version,
  ...(key.min_encryption_version > 0 && key.min_encryption_version < version
    ? { min_encryption_version: version }
    : {}),
});

/** Whether nobody has changed the minimum versions of a key, or recreated it. A rotation does neither. */
export function allowsSameVersions(seen: TransitKey, current: TransitKey): boolean {
  const madeIn = (key: TransitKey): KeyVersion['made'] =>
    versionsOf(key).find(({ number }) => number === seen.latest_version)?.made;
  return (
    current.min_decryption_version === seen.min_decryption_version &&
    current.min_encryption_version === seen.min_encryption_version &&
    madeIn(current) === madeIn(seen)
  );
}

/** What a key does with texts. */
export type KeyUse = 'Encrypt' | 'Decrypt' | 'Sign' | 'Verify';

/** Keys that neither encrypt nor sign make HMACs alone. */
export const usesHmac = (key: TransitKey): boolean => !key.supports_encryption && !key.supports_signing;

/** The folder of the mount that does it. */
export const folderOf = (use: KeyUse, key: TransitKey): string =>
  use === 'Sign' && usesHmac(key) ? 'hmac/' : `${use.toLowerCase()}/`;

export const usesOf = (key: TransitKey): readonly KeyUse[] => [
  ...(key.supports_encryption ? (['Encrypt', 'Decrypt'] as const) : []),
  ...(key.supports_signing || usesHmac(key) ? (['Sign', 'Verify'] as const) : []),
];
