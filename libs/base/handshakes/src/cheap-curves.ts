import { getFips } from 'node:crypto';

/**
 * The `ecdhCurve` of this process's listeners: the key exchanges that cost a server about a millisecond at most. Every
 * TLS client knows one of them. In TLS 1.2 it says, too, on which curves the keys of clients' certificates may lie.
 *
 * P-384 costs ten times as much as the others. After the slash, it is only for clients that know none of them: any
 * other client that sends a P-384 key is asked for a second hello, as with OpenSSL's default list.
 *
 * One unavailable name invalidates the whole list, and a FIPS provider lacks X25519.
 */
export const CHEAP_CURVES = getFips() === 1 ? 'prime256v1/secp384r1' : 'X25519MLKEM768:X25519:prime256v1/secp384r1';
