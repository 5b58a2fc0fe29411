import { DeleteUserCommand, GetUserCommand, NoSuchEntityException } from '@aws-sdk/client-iam';
import type { IAMClient, User } from '@aws-sdk/client-iam';
import { isMissing } from '@coffer/aws-client';
import type { AccessKey, AskOptions } from '@coffer/aws-client';
import { retryWhile } from '@coffer/kernel';
import { collection, defineTask } from '@coffer/sdk';
import type { Aws } from './aws.ts';
import { requireInvalidKey } from './leased-key.ts';
import { isRefusal, withAdvice } from './refusals.ts';
import { accountIdOf } from './user-account.ts';
import type { UserAccount } from './user-account.ts';
import { ACCESS_KEYS, OTHER_CREDENTIALS, PERMISSIONS } from './user-attachments.ts';
import type { Attachment } from './user-attachments.ts';

/** An IAM user, as the lease and the intent keep it. */
export interface IamUser extends UserAccount {
  /** Another user may have had the name, or get it. */
  readonly id: string;
  readonly username: string;
  /** Wall-clock milliseconds. */
  readonly madeMs: number;
  /** An operator's template may make the same name again: AWS then keeps the id as a tag. */
  readonly isTagged?: boolean;
  /** IAM's unique ID, which unlike the tag nobody can change. Intents and some stored leases lack it. */
  readonly userId?: string | undefined;
}

interface Removal {
  readonly hasLease: boolean;
  /** The key that the lease gave out. */
  readonly key?: AccessKey | undefined;
}

export const ID_TAG = 'coffer-id';

/** AWS may not know a new user everywhere yet: it is not taken for removed before that. In milliseconds. */
const SPREADING_MS = 300_000;
/** How long a request waits for IAM to know a new user. */
export const PROPAGATION_WAIT_MS = 30_000;
/** How long a deletion waits for IAM to notice that the user has nothing left. */
const CONFLICT_WAIT_MS = 10_000;

/** Whether the user that IAM has under a user's name is that one. */
export function isSameUser({ id, userId, accountId }: IamUser, found: User | undefined, needsTag: boolean): boolean {
  if (accountId && accountId !== accountIdOf(found?.Arn)) return false;
  if (userId) return found?.UserId === userId;
  const tag = found?.Tags?.find(({ Key }) => Key === ID_TAG)?.Value;
  // Of a user who was given out an operator may have taken the tag away.
  return tag === undefined ? !needsTag : tag === id;
}

/**
 * Returns whether a user still has its name, as far as its unique ID or the tags tell.
 *
 * @throws NoSuchEntityException if IAM shows no user of that name. It may be behind, so that says nothing of the owner
 */
async function hasName(iam: IAMClient, user: IamUser, options: AskOptions, hasLease: boolean): Promise<boolean> {
  const { User: found } = await iam.send(new GetUserCommand({ UserName: user.username }), options);
  return isSameUser(user, found, !hasLease);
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
  runsInCopy: true,
  async run(aws: Aws, id: string, { signal }): Promise<void> {
    const user = await emptiedUsers.get(aws.mount.view, id);
    if (user) await removeUser(aws, user, signal, { hasLease: false });
    await aws.mount.transact((view) => emptiedUsers.delete(view, id));
  },
});

/**
 * Removes a user with its credentials, policies and groups. What is gone already does no harm.
 *
 * @returns false if the user was not found, and is not known to have been removed
 * @throws RequestError; also where AWS may not know the user yet: then it is tried again
 */
export async function removeUser(aws: Aws, user: IamUser, signal: AbortSignal, removal: Removal): Promise<boolean> {
  const { hasLease } = removal;
  const { username, madeMs } = user;
  // A rollback is repeated anyway, and would block other attempts on the name while it waits.
  const limitMs = hasLease ? Math.min(PROPAGATION_WAIT_MS, madeMs + PROPAGATION_WAIT_MS - aws.clock.nowMs()) : 0;
  const mayBeLag = (error: Error): boolean => isRefusal(error, 'missing', 'denied');
  try {
    return await retryWhile(mayBeLag, { clock: aws.clock, limitMs, signal }, () =>
      tryRemoval(aws, user, signal, removal),
    );
  } catch (error) {
    if (isRefusal(error, 'missing')) {
      const knownAt = new Date(madeMs + SPREADING_MS).toISOString();
      throw withAdvice(error, `The user is new, so IAM may only be behind. Revoke the lease again after ${knownAt}`);
    }
    if (!isRefusal(error, 'denied')) throw error;
    throw withAdvice(error, `If the user is gone, the policy must cover user/${username}, without a path`);
  }
}

async function tryRemoval(aws: Aws, user: IamUser, signal: AbortSignal, { hasLease, key }: Removal): Promise<boolean> {
  const { mount, absentUsers } = aws;
  const { id, username, madeMs } = user;
  if (absentUsers.get(id)) return true;
  const isNew = mount.clock.nowMs() < madeMs + SPREADING_MS;
  let isMissingGone = !isNew || (await emptiedUsers.has(mount.view, id));
  // Each step by itself: one that was sent again finds nothing, and the others are still to be done.
  const step: Step = (ask) =>
    aws.iam(`Error removing IAM user ${username}`, signal, async (iam, options) => {
      try {
        return await ask(iam, options);
      } catch (error) {
        if (isMissing(error) && isMissingGone) return undefined;
        throw error;
      }
    });
  const findUser = (): Promise<boolean | undefined> =>
    step(async (iam, options) => {
      if (await hasName(iam, user, options, hasLease)) return true;
      // This user is missing, in the same sense: for a new one, IAM may still show the name's former user.
      throw new NoSuchEntityException({ message: 'another user has that name', $metadata: {} });
    });
  if (user.isTagged && !(await findUser())) return emptiedUsers.has(mount.view, id);
  const keyIds = await listAll(step, username, ACCESS_KEYS);
  if (!keyIds) return emptiedUsers.has(mount.view, id);
  if (key && !keyIds.includes(key.accessKey)) {
    // An earlier attempt has deleted the key, or else another user has taken the name.
    await requireInvalidKey(aws, user, key, signal);
    if (!(await findUser())) return emptiedUsers.has(mount.view, id);
  }
  await empty(step, username, keyIds);
  if (hasLease && !isMissingGone) {
    await mount.transact(async (view) => {
      emptiedUsers.put(view, id, user);
      await removingEmptied.at(mount, view, id, madeMs + SPREADING_MS);
    });
    isMissingGone = true;
  }
  // A user that has gone since its keys were listed may have been renamed.
  if (!(await deleteEmptied(aws, step, user, signal, hasLease))) return emptiedUsers.has(mount.view, id);
  absentUsers.set(id, true);
  return true;
}

/** Makes one call to IAM. It returns undefined for what is gone. */
type Step = <T>(ask: (iam: IAMClient, options: AskOptions) => Promise<T>) => Promise<T | undefined>;

type Ids = Awaited<ReturnType<Attachment['list']>>;

/** @returns undefined if the user is gone */
function listAll(step: Step, username: string, { list }: Attachment): Promise<Ids | undefined> {
  return step((iam, options) => list(iam, username, options));
}

/** @param listed left out if they have not been listed yet */
async function removeAll(step: Step, username: string, attachment: Attachment, listed?: Ids): Promise<void> {
  const ids = listed ?? (await listAll(step, username, attachment));
  for (const id of ids ?? []) await step((iam, options) => attachment.remove(iam, username, id, options));
}

/** Removes what the engine gives its users. @param keyIds left out if they have not been listed yet */
async function empty(step: Step, username: string, keyIds?: Ids): Promise<void> {
  await removeAll(step, username, ACCESS_KEYS, keyIds);
  for (const attachment of PERMISSIONS) await removeAll(step, username, attachment);
}

/**
 * Deletes a user. Other credentials are looked for only if IAM objects, since few users have any.
 *
 * @returns whether the user was there
 */
async function deleteEmptied(
  aws: Aws,
  step: Step,
  user: IamUser,
  signal: AbortSignal,
  hasLease: boolean,
): Promise<boolean> {
  const { username: UserName, isTagged } = user;
  // A deletion whose response was lost is sent again, and may meet the next user of the name.
  const isReplaced = async (): Promise<boolean> =>
    isTagged === true &&
    !(await aws.iam('Error looking up the IAM user', signal, (iam, options) => hasName(iam, user, options, hasLease)));
  const isConflict = (error: unknown): boolean => isRefusal(error, 'in-use');
  const deleteUser = async (): Promise<boolean> =>
    (await step((iam, options) => iam.send(new DeleteUserCommand({ UserName }), options))) !== undefined;
  try {
    return await deleteUser();
  } catch (error) {
    if (!isConflict(error)) throw error;
  }
  if (await isReplaced()) return false;
  const denials = await removeOtherCredentials(step, UserName);
  try {
    // IAM may also be behind, with the removals or with the lists that they came from.
    return await retryWhile(isConflict, { clock: aws.clock, limitMs: CONFLICT_WAIT_MS, signal }, async () => {
      if (await isReplaced()) return false;
      await empty(step, UserName);
      return deleteUser();
    });
  } catch (error) {
    if (!isConflict(error)) throw error;
    throw withAdvice(error, 'The user has a credential that the mount did not create: remove it in IAM', ...denials);
  }
}

/** Removes each kind that the mount may. @returns the errors for the others, which the user may not even have */
async function removeOtherCredentials(step: Step, username: string): Promise<readonly string[]> {
  const denials: string[] = [];
  for (const attachment of OTHER_CREDENTIALS)
    try {
      await removeAll(step, username, attachment);
    } catch (error) {
      if (!isRefusal(error, 'denied', 'denied-by-organization')) throw error;
      denials.push((error as Error).message);
    }
  return denials;
}
