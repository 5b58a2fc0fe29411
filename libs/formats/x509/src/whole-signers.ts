/**
 * Keys that sign whole texts by an algorithm of their own, by OpenSSL's names, and the OID of both (RFC 8410, RFC 9881,
 * RFC 9909). Others sign a hash, which a signature has to name.
 */
export const WHOLE_SIGNERS = {
  ed25519: '1.3.101.112',
  ed448: '1.3.101.113',
  'ml-dsa-44': '2.16.840.1.101.3.4.3.17',
  'ml-dsa-65': '2.16.840.1.101.3.4.3.18',
  'ml-dsa-87': '2.16.840.1.101.3.4.3.19',
  'slh-dsa-sha2-128s': '2.16.840.1.101.3.4.3.20',
  'slh-dsa-sha2-128f': '2.16.840.1.101.3.4.3.21',
  'slh-dsa-sha2-192s': '2.16.840.1.101.3.4.3.22',
  'slh-dsa-sha2-192f': '2.16.840.1.101.3.4.3.23',
  'slh-dsa-sha2-256s': '2.16.840.1.101.3.4.3.24',
  'slh-dsa-sha2-256f': '2.16.840.1.101.3.4.3.25',
  'slh-dsa-shake-128s': '2.16.840.1.101.3.4.3.26',
  'slh-dsa-shake-128f': '2.16.840.1.101.3.4.3.27',
  'slh-dsa-shake-192s': '2.16.840.1.101.3.4.3.28',
  'slh-dsa-shake-192f': '2.16.840.1.101.3.4.3.29',
  'slh-dsa-shake-256s': '2.16.840.1.101.3.4.3.30',
  'slh-dsa-shake-256f': '2.16.840.1.101.3.4.3.31',
} as const;

export type WholeSigner = keyof typeof WHOLE_SIGNERS;

/** @param type OpenSSL's name of any kind of key */
export const isWholeSigner = (type: string | undefined): type is WholeSigner =>
  type !== undefined && Object.hasOwn(WHOLE_SIGNERS, type);
