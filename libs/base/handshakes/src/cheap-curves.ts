import { getFips } from 'node:crypto';
import { compareVersions } from '@coffer/kernel';

/**
 * Returns the key exchanges that cost a server about a millisecond at most. Every TLS client knows one of them.
 * In TLS 1.2 it says, too, on which curves the keys of clients' certificates may lie.
 *
 * P-384 costs ten times as much as the others. After the slash, it is only for clients that know none of them: any
 * other client that sends a P-384 key is asked for a second hello, as with OpenSSL's default list.
 */
export function cheapCurvesOf(opensslVersion: string, isFips: boolean): string {
  // One unavailable name invalidates the whole list. A FIPS provider lacks X25519.
  const x25519 = isFips ? [] : ['X25519'];
  // Older versions, as in Node 22.19, know neither ML-KEM nor the slash.
  if (compareVersions(opensslVersion, '3.5.0') < 0) return [...x25519, 'prime256v1', 'secp384r1'].join(':');
  const hybrid = isFips ? [] : ['X25519MLKEM768'];
  return `${[...hybrid, ...x25519, 'prime256v1'].join(':')}/secp384r1`;
}

/** The `ecdhCurve` of this process's listeners. */
export const CHEAP_CURVES = cheapCurvesOf(process.versions.openssl, getFips() === 1);
