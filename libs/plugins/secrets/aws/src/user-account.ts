import { GetCallerIdentityCommand } from '@aws-sdk/client-sts';
import { within } from '@coffer/kernel';
import { RequestError, revokeOnServer } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import type { Aws } from './aws.ts';

/** Where an IAM user was created. Optional in stored leases, and imported ones lack it. */
export interface UserAccount {
  readonly accountId?: string | undefined;
  readonly iamEndpoint?: string | undefined;
}

/** A mount that only creates IAM users may have no route to STS. */
const STS_WAIT_MS = 10_000;

/** Undefined for an ARN that names none. */
export const accountIdOf = (arn: string | undefined): string | undefined => arn?.split(':')[4] || undefined;

const serverOf = ({ accountId, iamEndpoint }: UserAccount): string | undefined =>
  accountId && `AWS account ${accountId}${iamEndpoint ? ` at ${iamEndpoint}` : ''}`;

/** Undefined if STS does not tell. */
async function currentServer(aws: Aws, signal: AbortSignal): Promise<string | undefined> {
  const late = new RequestError('outside-failed', 'STS did not respond');
  try {
    const { Account: accountId } = await within(aws.clock, STS_WAIT_MS, late, (limit) =>
      aws.sts('Error getting the caller identity', AbortSignal.any([signal, limit]), (sts, options) =>
        sts.send(new GetCallerIdentityCommand({}), options),
      ),
    );
    return serverOf({ accountId, iamEndpoint: (await aws.config()).iamEndpoint });
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    aws.mount.log.warn('failed to determine the AWS account of the mount', { reason: error.message });
    return undefined;
  }
}

/**
 * A user that IAM does not have counts as revoked only in its own account. Warns if either account is unknown.
 *
 * @throws RequestError `bad-request` if the mount now uses another account
 */
export async function checkMissingUser(
  aws: Aws,
  user: UserAccount & { readonly username: string },
  context: RequestContext,
): Promise<void> {
  const current = user.accountId && (await currentServer(aws, context.request.signal));
  const lease = { name: user.username, server: current && serverOf(user) };
  await revokeOnServer(aws.mount, context, lease, current, () => Promise.resolve(false));
}
