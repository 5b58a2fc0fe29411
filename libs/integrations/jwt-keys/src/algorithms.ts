/**
 * Algorithms that an issuer may sign with: those of key pairs alone (RFC 7518, section 3.1; RFC 8037). With `none` and
 * the HMACs anybody who knows the public key could sign.
 */
export const SIGNING_ALGORITHMS = [
  'RS256',
  'RS384',
  'RS512',
  'ES256',
  'ES384',
  'ES512',
  'PS256',
  'PS384',
  'PS512',
  'EdDSA',
] as const;

export type SigningAlgorithm = (typeof SIGNING_ALGORITHMS)[number];

export const isSigningAlgorithm = (name: unknown): name is SigningAlgorithm =>
  (SIGNING_ALGORITHMS as readonly unknown[]).includes(name);

/** By the curve of an elliptic key, as Node names it: RFC 7518 binds each to one algorithm. */
const BY_CURVE: ReadonlyMap<string, SigningAlgorithm> = new Map([
  ['prime256v1', 'ES256'],
  ['secp384r1', 'ES384'],
  ['secp521r1', 'ES512'],
]);

/** Whether a signature by this algorithm can come from a key of this type. */
export function fitsKey(algorithm: SigningAlgorithm, { asymmetricKeyType, asymmetricKeyDetails }: KeyKind): boolean {
  if (algorithm === 'EdDSA') return asymmetricKeyType === 'ed25519';
  if (algorithm.startsWith('ES')) return BY_CURVE.get(asymmetricKeyDetails?.namedCurve ?? '') === algorithm;
  return asymmetricKeyType === 'rsa';
}

/** Of a `KeyObject`. */
interface KeyKind {
  readonly asymmetricKeyType?: string | undefined;
  readonly asymmetricKeyDetails?: { readonly namedCurve?: string | undefined } | undefined;
}
