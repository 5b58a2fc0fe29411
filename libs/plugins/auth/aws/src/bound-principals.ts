import { badRequest } from '@coffer/sdk';
import type { ReadableView, Request } from '@coffer/sdk';
import type { KnownPrincipal } from './aws-account.ts';
import type { AwsMount } from './aws-mount.ts';
import { canonicalArn, isBoundTo, isPattern, principalOf } from './principal.ts';
import type { Principal } from './principal.ts';
import type { Role } from './role.ts';

/** By partition, the region in which IAM is asked (https://docs.aws.amazon.com/general/latest/gr/iam-service.html). */
const IAM_REGIONS: ReadonlyMap<string, string> = new Map([
  ['aws', 'us-east-1'],
  ['aws-cn', 'cn-north-1'],
  ['aws-us-gov', 'us-gov-west-1'],
]);

/** Paths of users and roles hardly ever change. */
const KNOWN_MS = 60 * 60_000;

/** @throws RequestError */
async function lookUp(
  aws: AwsMount,
  view: ReadableView,
  principal: Principal,
  signal: AbortSignal,
): Promise<KnownPrincipal> {
  const region = IAM_REGIONS.get(principal.partition);
  if (region === undefined) throw badRequest(`unable to resolve partition "${principal.partition}" to a region`);
  return (await aws.account(view, principal.accountId, region)).known(principal, signal);
}

/** The ids of those whom a role names in full, if it wants to know them. @throws RequestError */
export async function idsOf(
  aws: AwsMount,
  view: ReadableView,
  { resolvesIds, principalIds, principalArns }: Role,
  request: Request,
): Promise<readonly string[]> {
  if (!resolvesIds || principalIds.length > 0) return principalIds;
  const principals = principalArns.filter((arn) => !isPattern(arn)).map(principalOf);
  return aws.resolved.ask(request, principals, () =>
    Promise.all(principals.map(async (principal) => (await lookUp(aws, view, principal, request.signal)).id)),
  );
}

/** Somebody who has proven by STS who he is. */
export interface Caller {
  readonly principal: Principal;
  /** That no other user or role ever gets. */
  readonly uniqueId: string;
}

/**
 * Whether a role lets somebody in. A pattern is compared with the ARN in full, which only IAM knows, with its path. It
 * is asked about the very caller: another account may have a user or role of the same name.
 *
 * @throws RequestError where AWS does not tell
 */
export async function isBound(
  aws: AwsMount,
  view: ReadableView,
  role: Role,
  { principal, uniqueId }: Caller,
  request: Request,
): Promise<boolean> {
  if (role.principalArns.length === 0) return true;
  if (role.resolvesIds ? role.principalIds.includes(uniqueId) : role.principalArns.includes(canonicalArn(principal)))
    return true;
  const patterns = role.principalArns.filter(isPattern);
  if (patterns.length === 0) return false;
  const { arn, id } = await knownCaller(aws, view, { principal, uniqueId }, request.signal);
  return id === uniqueId && patterns.some((pattern) => isBoundTo(pattern, arn));
}

/** IAM takes few questions: what it said of somebody is good for a while. */
async function knownCaller(
  aws: AwsMount,
  view: ReadableView,
  { principal, uniqueId }: Caller,
  signal: AbortSignal,
): Promise<KnownPrincipal> {
  const nowMs = aws.mount.clock.monotonicMs();
  const key = `${uniqueId} ${canonicalArn(principal)}`;
  const before = aws.knownCallers.get(key);
  if (before && before.untilMs > nowMs) return before.known;
  const known = await aws.complaints.asked('failed to look up the principal in IAM', () =>
    lookUp(aws, view, principal, signal),
  );
  aws.knownCallers.set(key, { known, untilMs: nowMs + KNOWN_MS });
  return known;
}
