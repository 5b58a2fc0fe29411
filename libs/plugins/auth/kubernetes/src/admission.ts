import { matchesAny } from '@coffer/glob';
import { InvalidJwt, fixedKeys, publicKeyOf, verifyJwt } from '@coffer/jwt-keys';
import type { KeySource } from '@coffer/jwt-keys';
import { parseSelector, selects } from '@coffer/kubernetes-api/objects';
import { RequestError } from '@coffer/sdk';
import type { Asker } from '@coffer/sdk';
import type { JWTPayload } from 'jose';
import type { Config } from './config.ts';
import type { Kubernetes } from './kubernetes.ts';
import type { KubernetesApi, Review } from './kubernetes-api.ts';
import type { Role } from './role.ts';
import { audiencesOf, claimsOf, serviceAccountOf } from './service-account.ts';
import type { ServiceAccount } from './service-account.ts';

/** What decides whether a token gets in. */
export interface Door {
  readonly role: Role;
  readonly config: Config;
  readonly api: KubernetesApi;
}

/** By how much the clocks of cluster and node may differ, in seconds. */
const LEEWAY_SECONDS = 60;

const denied = (text?: string, type?: 'audience-mismatch' | 'account-not-authorized'): RequestError =>
  new RequestError('permission-denied', text, { detail: type && { type } });

/**
 * Judges a token by its own claims, which costs nothing, and by the role. Nothing is proven yet.
 *
 * @throws RequestError 403
 */
export async function readToken(
  token: string,
  { role, config }: Door,
  asker?: Asker,
): Promise<[ServiceAccount, JWTPayload]> {
  const claims = claimsOf(token);
  const account = claims && serviceAccountOf(claims);
  if (!account || !(await isSigned(token, config.pemKeys, asker))) throw denied();
  if (!config.disableIssValidation && config.issuer !== '' && claims.iss !== config.issuer)
    throw denied('invalid issuer (iss) claim');
  if (role.audience !== '' && !audiencesOf(claims).includes(role.audience))
    throw denied(
      'invalid audience (aud) claim: audience claim does not match any expected audience',
      'audience-mismatch',
    );
  checkAccount(role, account);
  return [account, claims];
}

/** @throws RequestError 403 unless the role allows the name and, if it has no selector, the namespace */
export function checkAccount(role: Role, account: ServiceAccount): void {
  if (!matchesAny(role.names, account.name))
    throw denied('service account name not authorized', 'account-not-authorized');
  if (role.namespaceSelector === '' && !isListed(role, account))
    throw denied(NAMESPACE_REFUSAL, 'account-not-authorized');
}

/** @throws RequestError 403 for a token that is not valid yet, or no longer */
export function checkTimes({ exp, nbf }: JWTPayload, nowMs: number): void {
  const nowSeconds = nowMs / 1000;
  if (exp !== undefined && exp + LEEWAY_SECONDS < nowSeconds)
    throw denied('invalid expiration time (exp) claim: token is expired');
  if (nbf !== undefined && nbf - LEEWAY_SECONDS > nowSeconds)
    throw denied('invalid not before (nbf) claim: token not yet valid');
}

/**
 * Has the API server say whether a token is good, and the account is the one that it names.
 *
 * @throws RequestError 403, and 500 where the server does not answer
 */
export async function reviewToken(
  engine: Kubernetes,
  token: string,
  [account, claims]: [ServiceAccount, JWTPayload],
  { role, api }: Door,
  signal: AbortSignal,
): Promise<void> {
  const audiences = role.audience === '' ? audiencesOf(claims) : [role.audience];
  const review = await asked(engine, () => api.review(token, audiences, signal));
  const reason = refusalOf(review, account);
  if (reason === undefined) return;
  if (!review.authenticated && review.reviewerRefused)
    engine.complaints.log(
      'the Kubernetes API server denied the TokenReview: check that token_reviewer_jwt has not expired and has system:auth-delegator',
      {
        reason,
      },
    );
  else engine.mount.log.debug('service account login rejected', { ...account, reason });
  throw denied();
}

const NAMESPACE_REFUSAL = 'namespace not authorized';

const isListed = (role: Role, { namespace }: ServiceAccount): boolean => matchesAny(role.namespaces, namespace);

/** After the review: a namespace that a stranger makes up is not looked for. @throws RequestError 403, 500 */
export async function checkNamespaceLabels(
  engine: Kubernetes,
  account: ServiceAccount,
  reviewedJwt: string | undefined,
  { role, api }: Door,
  signal: AbortSignal,
): Promise<void> {
  if (role.namespaceSelector === '' || isListed(role, account)) return;
  const wanted = parseSelector(role.namespaceSelector);
  const labels = await asked(engine, () => api.namespaceLabels(account.namespace, reviewedJwt, signal));
  if (!labels)
    engine.complaints.log(
      'failed to read the labels of a namespace: check that the token reviewer has `get` on namespaces. Without a reviewer, the client needs it',
      {
        namespace: account.namespace,
      },
    );
  if (!wanted || !labels || !selects(wanted, labels)) throw denied(NAMESPACE_REFUSAL, 'account-not-authorized');
}

function refusalOf(review: Review, { namespace, name, uid }: ServiceAccount): string | undefined {
  if (!review.authenticated) return review.reason;
  const { account } = review;
  return account.namespace === namespace && account.name === name && account.uid === uid
    ? undefined
    : 'the TokenReview returned a different service account than the token names';
}

/** @throws RequestError */
export const asked = <T>(engine: Kubernetes, ask: () => Promise<T>): Promise<T> =>
  engine.complaints.asked('failed to verify the service account with the Kubernetes API server', ask);

/** By the list that the configuration has. */
const sources = new WeakMap<readonly string[], KeySource>();

/** Whether one of the keys has signed a token; without keys that is left to the API server. */
async function isSigned(token: string, pemKeys: readonly string[], asker: Asker | undefined): Promise<boolean> {
  if (pemKeys.length === 0) return true;
  const source = sources.get(pemKeys) ?? fixedKeys(pemKeys.map(publicKeyOf));
  sources.set(pemKeys, source);
  try {
    await verifyJwt(token, source, [], asker);
    return true;
  } catch (error) {
    if (error instanceof InvalidJwt) return false;
    throw error;
  }
}
