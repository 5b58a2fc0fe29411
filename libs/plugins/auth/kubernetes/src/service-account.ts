import { decodeJwt } from 'jose';
import type { JWTPayload } from 'jose';

/** The account that a token names. Nothing of it is proven before the API server has reviewed the token. */
export interface ServiceAccount {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** Of the older tokens that are kept in a secret; '' for others. */
  readonly secretName: string;
}

const OLD_CLAIM = 'kubernetes.io/serviceaccount/';

/** @returns undefined for a text that is no JWT, or whose times are no numbers */
export function claimsOf(token: string): JWTPayload | undefined {
  try {
    const claims = decodeJwt(token);
    return [claims.exp, claims.nbf].every((time) => typeof (time ?? 0) === 'number') ? claims : undefined;
  } catch {
    return undefined;
  }
}

/**
 * The account that a token's claims name: below `kubernetes.io` in the tokens of pods, in claims of their own in the
 * older ones of secrets.
 *
 * @returns undefined where something is missing
 */
export function serviceAccountOf(claims: JWTPayload): ServiceAccount | undefined {
  const projected = claims['kubernetes.io'] as {
    readonly namespace?: unknown;
    readonly serviceaccount?: unknown;
  } | null;
  const account = (projected?.serviceaccount ?? {}) as { readonly name?: unknown; readonly uid?: unknown };
  const old = (name: string): unknown => claims[OLD_CLAIM + name];
  const namespace = projected ? projected.namespace : old('namespace');
  const name = projected ? account.name : old('service-account.name');
  const uid = projected ? account.uid : old('service-account.uid');
  const secretName = old('secret.name');
  if (typeof namespace !== 'string' || typeof name !== 'string' || typeof uid !== 'string') return undefined;
  if (namespace === '' || name === '' || uid === '') return undefined;
  return { namespace, name, uid, secretName: typeof secretName === 'string' ? secretName : '' };
}

export const audiencesOf = ({ aud }: JWTPayload): readonly string[] =>
  typeof aud === 'string' ? [aud] : Array.isArray(aud) ? aud.filter((one) => typeof one === 'string') : [];
