import { getFips } from 'node:crypto';

/**
 * Key exchanges that cost a server about a millisecond at most, with their numbers. Every TLS client knows one of them.
 */
const CHEAP: Readonly<Record<string, number>> = {
  // A FIPS provider lacks X25519, and one unavailable name invalidates the whole list.
  ...(getFips() ? {} : { X25519MLKEM768: 4588, X25519: 29 }),
  prime256v1: 23,
  secp384r1: 24,
};

/** For `ecdhCurve`. In TLS 1.2 it says, too, on which curves the keys of clients' certificates may lie. */
export const CHEAP_CURVES = Object.keys(CHEAP).join(':');

/** Whether the server has to ask for another hello: none of the keys that were sent is of use. */
export const needsAnother = (groups: readonly number[] | undefined): boolean =>
  groups !== undefined && !groups.some((group) => Object.values(CHEAP).includes(group));
