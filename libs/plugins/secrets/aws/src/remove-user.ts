import {
  DeleteAccessKeyCommand,
  DeleteUserCommand,
  DeleteUserPolicyCommand,
  DetachUserPolicyCommand,
  GetUserCommand,
  RemoveUserFromGroupCommand,
  paginateListAccessKeys,
  paginateListAttachedUserPolicies,
  paginateListGroupsForUser,
  paginateListUserPolicies,
} from '@aws-sdk/client-iam';
import type { IAMClient } from '@aws-sdk/client-iam';
import { allPages, isMissing } from '@coffer/aws-client';
import type { AskOptions } from '@coffer/aws-client';
import { collection, defineTask } from '@coffer/sdk';
import type { Aws } from './aws.ts';
import { accountIdOf } from './user-account.ts';
import type { UserAccount } from './user-account.ts';

/** An IAM user, as the lease and the intent keep it. */
export interface IamUser extends UserAccount {
  /** Another user may have had the name, or get it. */
  readonly id: string;
  readonly username: string;
  /** Wall-clock milliseconds. */
  readonly madeMs: number;
  /** An operator's template may make the same name again: AWS then keeps the id as a tag. */
  readonly isTagged?: boolean;
}

export const ID_TAG = 'coffer-id';

/** AWS may not know a new user everywhere yet: it is not taken for removed before that. In milliseconds. */
const SPREADING_MS = 300_000;

/** Whether AWS has another user of that name. @throws RequestError */
export async function isAnother(
  aws: Aws,
  { id, username: UserName, isTagged, accountId }: IamUser,
  signal: AbortSignal,
  needsTag: boolean,
): Promise<boolean> {
  if (!isTagged) return false;
  return aws.iam('Error looking up the IAM user', signal, async (iam, options) => {
    try {
      const { User: found } = await iam.send(new GetUserCommand({ UserName }), options);
      if (accountId && accountId !== accountIdOf(found?.Arn)) return true;
      const own = found?.Tags?.find(({ Key }) => Key === ID_TAG)?.Value;
      // Of a user who was given out an operator may have taken the tag away.
      return own === undefined ? needsTag : own !== id;
    } catch (error) {
      if (isMissing(error)) return false;
      throw error;
    }
  });
}

/**
 * New users whom AWS has known, and who have lost their keys, policies and groups, by their ids. "No such user" may
 * mean "not yet" for a new one. For these it is taken as "no more": the answer to their removal may have been lost, or
 * the node that got it.
 */
const emptiedUsers = collection<IamUser>('emptied-user/');

/** Removes an emptied user for certain, once AWS knows it everywhere. */
export const removingEmptied = defineTask('emptied-user', {
  work: 'maintenance',
  async run(aws: Aws, id: string, { signal }): Promise<void> {
    const user = await emptiedUsers.get(aws.mount.view, id);
    if (user) await removeUser(aws, user, signal, { hasLease: false });
    await aws.mount.transact((view) => emptiedUsers.delete(view, id));
  },
});

/**
 * Removes a user with its keys, policies and groups. What is gone already does no harm.
 *
 * @returns false if the user was not found, and is not known to have been removed
 * @throws RequestError; also where AWS may not know the user yet: then it is tried again
 */
export async function removeUser(
  aws: Aws,
  user: IamUser,
  signal: AbortSignal,
  { hasLease }: { readonly hasLease: boolean },
): Promise<boolean> {
  const { mount, absentUsers } = aws;
  const { id, username: UserName, madeMs } = user;
  if (absentUsers.get(id)) return true;
  if (await isAnother(aws, user, signal, !hasLease)) return false;
  const isNew = mount.clock.nowMs() < madeMs + SPREADING_MS;
  let isMissingGone = !isNew || (await emptiedUsers.has(mount.view, id));
  // Each step by itself: one that was sent again finds nothing, and the others are still to be done.
  const step: Step = async (sent) => {
    try {
      return await sent;
    } catch (error) {
      if (isMissing(error) && isMissingGone) return undefined;
      throw error;
    }
  };
  const doing = 'Error removing IAM user';
  if (!(await aws.iam(doing, signal, (iam, options) => empty(iam, options, UserName, step))))
    return emptiedUsers.has(mount.view, id);
  if (hasLease && !isMissingGone) {
    await mount.transact(async (view) => {
      emptiedUsers.put(view, id, user);
      await removingEmptied.at(mount, view, id, madeMs + SPREADING_MS);
    });
    isMissingGone = true;
  }
  const command = new DeleteUserCommand({ UserName });
  if (await aws.iam(doing, signal, (iam, options) => step(iam.send(command, options)))) absentUsers.set(id, true);
  return true;
}

/** Undefined for what is gone. */
type Step = <T>(sent: Promise<T>) => Promise<T | undefined>;

/** Takes all from a user that would keep AWS from removing it. @returns whether the user was there */
async function empty(iam: IAMClient, options: AskOptions, UserName: string, step: Step): Promise<boolean> {
  const user = { UserName };
  const keys = await step(
    allPages(paginateListAccessKeys({ client: iam }, { UserName }, options), (page) => page.AccessKeyMetadata),
  );
  if (!keys) return false;
  for (const { AccessKeyId } of keys)
    await step(iam.send(new DeleteAccessKeyCommand({ ...user, AccessKeyId }), options));
  const attached = await step(
    allPages(paginateListAttachedUserPolicies({ client: iam }, { UserName }, options), (page) => page.AttachedPolicies),
  );
  for (const { PolicyArn } of attached ?? [])
    await step(iam.send(new DetachUserPolicyCommand({ ...user, PolicyArn }), options));
  const inline = await step(
    allPages(paginateListUserPolicies({ client: iam }, { UserName }, options), (page) => page.PolicyNames),
  );
  for (const PolicyName of inline ?? [])
    await step(iam.send(new DeleteUserPolicyCommand({ ...user, PolicyName }), options));
  const groups = await step(
    allPages(paginateListGroupsForUser({ client: iam }, { UserName }, options), (page) => page.Groups),
  );
  for (const { GroupName } of groups ?? [])
    await step(iam.send(new RemoveUserFromGroupCommand({ ...user, GroupName }), options));
  return true;
}
