import { parseUrl } from '@coffer/sdk';
import type { CredentialGuard } from '@coffer/sdk';
import { awsEndpoint } from './ask-aws.ts';

/** Where a configuration sends the mount's identity token. */
export interface TokenEndpoints {
  /** Empty if the mount uses no identity token. */
  readonly audience: string;
  /** STS endpoints as they are stored; empty text for the default. */
  readonly endpoints: readonly string[];
}

/** STS itself, with its FIPS, dual-stack and VPC endpoints. Customers control other hosts in these domains. */
const STS_ORIGIN =
  /^https:\/\/(?:vpce-[a-z0-9-]+\.)?sts(?:-fips)?(?:\.[a-z]+(?:-[a-z]+)+-\d+)?(?:\.vpce)?\.(?:amazonaws\.com(?:\.cn)?|api\.aws)$/;

/**
 * An identity token is a bearer credential. One for a new audience is another credential, which no endpoint has had.
 *
 * @throws RequestError as `guard`, if the token would go to a new endpoint outside AWS
 */
export function guardTokenEndpoints(before: TokenEndpoints, after: TokenEndpoints, guard: CredentialGuard): void {
  if (after.audience === '') return;
  const known = before.audience === after.audience ? before.endpoints : [];
  const added = after.endpoints.filter((endpoint) => endpoint !== '' && !known.includes(endpoint));
  if (added.every((endpoint) => STS_ORIGIN.test(parseUrl(awsEndpoint('sts_endpoint', endpoint))?.origin ?? ''))) return;
  guard({
    credential: 'the identity token',
    change: 'sts_endpoint or a fallback is outside AWS',
    remedy: 'use an https endpoint of AWS STS',
  });
}
