import { getFips } from 'node:crypto';

/**
 * Returns the key exchanges that cost a server about a millisecond at most. Every TLS client knows one of them.
 * In TLS 1.2 it says, too, on which curves the keys of clients' certificates may lie.
 *
 * P-384 costs ten times as much as the others. After the slash, it is only for clients that know none of them: any
 * other client that sends a P-384 key is asked for a second hello, as with OpenSSL's default list.
 */
function cheapCurvesOf(isFips: boolean): string {
  // One unavailable name invalidates the whole list. A FIPS provider lacks X25519.
  return isFips ? 'prime256v1/secp384r1' : 'X25519MLKEM768:X25519:prime256v1/secp384r1';
}

/** The `ecdhCurve` of this process's listeners. */
export const CHEAP_CURVES = cheapCurvesOf(getFips() === 1);
