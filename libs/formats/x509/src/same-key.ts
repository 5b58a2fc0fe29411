import type { KeyObject } from 'node:crypto';

/**
 * Whether two public keys are the same. For keys of two kinds `equals` leaves an error in OpenSSL, which the next
 * request gets that reads a private key.
 */
export const isSameKey = (one: KeyObject, other: KeyObject): boolean =>
  one.asymmetricKeyType === other.asymmetricKeyType &&
  one.asymmetricKeyDetails?.namedCurve === other.asymmetricKeyDetails?.namedCurve &&
  one.equals(other);
