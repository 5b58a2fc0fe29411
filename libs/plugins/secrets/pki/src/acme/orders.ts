import { collection } from '@coffer/sdk';
import type { MaybePromise } from '@coffer/kernel';
import type { Page, ReadableView, StorageView } from '@coffer/sdk';
import type { Directory } from './directory.ts';
import { hostOf, isWildcard } from './identifiers.ts';
import type { Identifier } from './identifiers.ts';
import { malformed } from './problem.ts';

export const CHALLENGES = ['http-01', 'dns-01', 'tls-alpn-01'] as const;
export type ChallengeType = (typeof CHALLENGES)[number];

export interface Challenge {
  readonly type: ChallengeType;
  readonly status: 'pending' | 'processing' | 'valid' | 'invalid';
  readonly token: string;
  /** In wall-clock milliseconds. */
  readonly validatedMs?: number;
  /** What went wrong last, as clients read it. */
  readonly error?: Readonly<Record<string, unknown>>;
}

/** Whether an account has proven to hold a name. */
export interface Authorization {
  readonly identifier: Identifier;
  readonly status: 'pending' | 'valid' | 'invalid' | 'deactivated';
  /** In wall-clock milliseconds. */
  readonly expiresMs: number;
  readonly challenges: readonly Challenge[];
}

export interface Order {
  readonly status: 'pending' | 'valid' | 'invalid';
  /** In wall-clock milliseconds. */
  readonly expiresMs: number;
  readonly identifiers: readonly Identifier[];
  /** Forgotten once the order has ended. */
  readonly authorizationIds: readonly string[];
  /** The certificate, as it is kept; '' before there is one. */
  readonly serial: string;
  readonly certificateEndMs: number;
  /** The certificate that this one takes the place of; '' for none. */
  readonly replaces: string;
}

/** By account and id. */
export const orders = collection<Order>('acme/order/');
export const authorizations = collection<Authorization>('acme/authorization/');

export const orderIdsOf = (view: ReadableView, accountId: string, page?: Page): MaybePromise<string[]> =>
  orders.list(view, `${accountId}/`, page);

/** @throws AcmeProblem */
export async function findOrder(view: ReadableView, accountId: string, id: string): Promise<Order> {
  const found = await orders.get(view, `${accountId}/${id}`);
  if (!found) throw malformed('order does not exist');
  return found;
}

/** @throws AcmeProblem */
export async function findAuthorization(view: ReadableView, accountId: string, id: string): Promise<Authorization> {
  const found = await authorizations.get(view, `${accountId}/${id}`);
  if (!found) throw malformed('authorization does not exist');
  return found;
}

export async function authorizationsOf(
  view: ReadableView,
  accountId: string,
  { authorizationIds }: Order,
): Promise<readonly Authorization[]> {
  return Promise.all(authorizationIds.map((id) => findAuthorization(view, accountId, id)));
}

export type OrderStatus = Order['status'] | 'ready';

/** Where an order stands, by its authorizations (RFC 8555, section 7.1.6). */
export function statusOf(order: Order, proofs: readonly Authorization[], nowMs: number): OrderStatus {
  if (order.status !== 'pending') return order.status;
  if (order.expiresMs <= nowMs) return 'invalid';
  if (proofs.every(({ status }) => status === 'valid')) return 'ready';
  return proofs.some(({ status }) => status !== 'valid' && status !== 'pending') ? 'invalid' : 'pending';
}

export function describeOrder(
  { url }: Directory,
  id: string,
  order: Order,
  status: OrderStatus,
  proofs: readonly Authorization[],
) {
  const address = `${url}order/${id}`;
  const failed = proofs.flatMap(({ challenges }) => challenges).find((one) => one.status === 'invalid' && one.error);
  return {
    status,
    expires: new Date(order.expiresMs).toISOString(),
    identifiers: order.identifiers,
    authorizations: order.authorizationIds.map((each) => `${url}authorization/${each}`),
    finalize: `${address}/finalize`,
    ...(order.replaces === '' ? {} : { replaces: order.replaces }),
    ...(status === 'valid' ? { certificate: `${address}/cert` } : {}),
    ...(status === 'invalid' && failed ? { error: failed.error } : {}),
  };
}

export const challengeUrl = ({ url }: Directory, authorizationId: string, { type }: Challenge): string =>
  `${url}challenge/${authorizationId}/${type}`;

export const describeChallenge = (directory: Directory, authorizationId: string, challenge: Challenge) => ({
  type: challenge.type,
  url: challengeUrl(directory, authorizationId, challenge),
  status: challenge.status,
  token: challenge.token,
  ...(challenge.validatedMs === undefined ? {} : { validated: new Date(challenge.validatedMs).toISOString() }),
  ...(challenge.error === undefined ? {} : { error: challenge.error }),
});

export const describeAuthorization = (directory: Directory, id: string, authorization: Authorization) => ({
  identifier: { type: authorization.identifier.type, value: hostOf(authorization.identifier) },
  status: authorization.status,
  expires: new Date(authorization.expiresMs).toISOString(),
  wildcard: isWildcard(authorization.identifier),
  challenges: authorization.challenges.map((each) => describeChallenge(directory, id, each)),
});

/** What identifiers are as names of a certificate. */
export const namesFor = (identifiers: readonly Identifier[]) => ({
  alt_names: identifiers.filter(({ type }) => type === 'dns').map(({ value }) => value),
  ip_sans: identifiers.filter(({ type }) => type === 'ip').map(({ value }) => value),
});

/** An address is reached, and has no name; all that is below a domain belongs to its name servers. */
export function challengesFor(identifier: Identifier): readonly ChallengeType[] {
  if (identifier.type === 'ip') return ['http-01'];
  return isWildcard(identifier) ? ['dns-01'] : CHALLENGES;
}

export async function forgetOrder(view: StorageView, accountId: string, id: string): Promise<void> {
  const order = await orders.get(view, `${accountId}/${id}`);
  for (const each of order?.authorizationIds ?? []) authorizations.delete(view, `${accountId}/${each}`);
  orders.delete(view, `${accountId}/${id}`);
}
