import {
  AddUserToGroupCommand,
  AttachUserPolicyCommand,
  CreateUserCommand,
  GetUserCommand,
  PutUserPolicyCommand,
} from '@aws-sdk/client-iam';
import type { IAMClient, IAMServiceException, User } from '@aws-sdk/client-iam';
import { createAccessKey } from '@coffer/aws-client';
import type { AccessKey, AskOptions } from '@coffer/aws-client';
import { retryWhile } from '@coffer/kernel';
import { defineIntent, defineSecretType, defineSharedSecret } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import type { Aws } from './aws.ts';
import { leaseConfig } from './lease-config.path.ts';
import { leasedKeyOf, requireInvalidKey, retryWhileKeyWorks } from './leased-key.ts';
import { exceededLimits } from './limits.ts';
import { isAbout, isRefusal, withAdvice } from './refusals.ts';
import { ID_TAG, PROPAGATION_WAIT_MS, isSameUser, removeUser } from './remove-user.ts';
import type { IamUser } from './remove-user.ts';
import type { Role } from './role.ts';
import { root } from './root.ts';
import { accountIdOf, checkMissingUser } from './user-account.ts';
import { newName } from './user-name.ts';

/** IAM accepts no longer name for a policy. */
const POLICY_NAME_MAX = 128;

export const makingUser = defineIntent('user', {
  onlyCreates: true,
  resource: ({ username }) => username,
  async undo(aws: Aws, user: IamUser, signal: AbortSignal) {
    await removeUser(aws, user, signal, { hasLease: false });
  },
});

export const userSecret = defineSecretType('iam-user', {
  namedBy: ['username'],
  renew: async (_: Aws, _user: IamUser, { view, incrementSeconds }) => {
    const { leaseSeconds = 0, maxSeconds = 0 } = (await leaseConfig.get(view)) ?? {};
    return { ttlSeconds: incrementSeconds || leaseSeconds, maxTtlSeconds: maxSeconds };
  },
  async revoke(aws: Aws, user: IamUser, context) {
    const { servers } = aws;
    const { signal } = context.request;
    const key = leasedKeyOf(context);
    const remove = (through: Aws): Promise<boolean> =>
      retryWhileKeyWorks(aws, signal, () => removeUser(through, user, signal, { hasLease: true, key }));
    if (await servers.tryEach(context, (route) => aws.through(route, remove))) return;
    await servers.tryEach(context, async (route) => {
      await aws.through(route, (through) => checkMissingUser(through, user, context));
      return true;
    });
    if (!key) return;
    const checkKey = (through: Aws): Promise<void> =>
      retryWhileKeyWorks(aws, signal, () => requireInvalidKey(through, user, key, signal));
    // Every configuration is asked, since the IAM of another partition does not know the key.
    await servers.tryEach(context, async (route) => {
      await aws.through(route, checkKey);
      return false;
    });
  },
});

/** For roles with `share_per_entity`. */
export const sharedUser = defineSharedSecret(userSecret);

/** Makes a user with the policies and groups of a role, and a key for it. @throws RequestError */
export function makeUser(
  aws: Aws,
  roleName: string,
  role: Role,
  context: RequestContext,
): Promise<{ readonly user: IamUser; readonly key: AccessKey }> {
  return context.outside(makingUser, async (begin, signal) => {
    const username = await newName(aws.mount, 'IAM', roleName, context.caller);
    const { usernameTemplate, iamEndpoint } = (await root.get(aws.mount.view)) ?? {};
    const isTagged = Boolean(usernameTemplate);
    const user = { id: aws.mount.random.uuid(), username, madeMs: aws.mount.clock.nowMs(), isTagged };
    await begin(user);
    const created = await createUser(aws, user, role, signal);
    try {
      const key = await equipUser(aws, username, roleName, role, signal);
      return { user: { ...user, userId: created?.UserId, accountId: accountIdOf(created?.Arn), iamEndpoint }, key };
    } catch (error) {
      throw withAdvice(withLimits(error, role), `The user ${username} is removed in the background`);
    }
  });
}

const withLimits = (error: unknown, role: Role): unknown =>
  isRefusal(error, 'past-limit') ? withAdvice(error, ...exceededLimits(role)) : error;

/** @returns undefined for an untagged user whose response was lost */
async function createUser(aws: Aws, user: IamUser, role: Role, signal: AbortSignal): Promise<User | undefined> {
  const { id, username, isTagged } = user;
  const tags = Object.entries({ ...role.iamTags, ...(isTagged ? { [ID_TAG]: id } : {}) }).map(([Key, Value]) => ({
    Key,
    Value,
  }));
  const command = new CreateUserCommand({
    UserName: username,
    Path: role.userPath || '/',
    ...(role.permissionsBoundaryArn === '' ? {} : { PermissionsBoundary: role.permissionsBoundaryArn }),
    ...(tags.length === 0 ? {} : { Tags: tags }),
  });
  let wasSentAgain = false as boolean;
  try {
    return await aws.iam('Error creating IAM user', signal, async (iam, options) => {
      try {
        return (await iam.send(command, options)).User;
      } catch (error) {
        wasSentAgain ||= ((error as Partial<IAMServiceException>).$metadata?.attempts ?? 1) > 1;
        throw error;
      }
    });
  } catch (error) {
    // A request whose answer was lost is sent again, and finds its own user. Any other has found another lease's.
    if (wasSentAgain && isRefusal(error, 'exists')) {
      if (!isTagged) return undefined;
      const found = await awaitUser(aws, username, signal);
      if (isSameUser(user, found, true)) return found;
      // IAM may have shown the name's former user, so the rollback looks again.
      throw error;
    }
    if ((error as { readonly code?: unknown }).code === 'bad-request') aws.absentUsers.set(id, true);
    throw withLimits(error, role);
  }
}

/** Reads a user that exists, once IAM shows it. */
async function awaitUser(aws: Aws, UserName: string, signal: AbortSignal): Promise<User | undefined> {
  const mayBeLag = (error: Error): boolean => isRefusal(error, 'missing', 'denied');
  const { User: found } = await retryWhile(mayBeLag, { clock: aws.clock, limitMs: PROPAGATION_WAIT_MS, signal }, () =>
    aws.iam('Error looking up the IAM user', signal, (iam, options) =>
      iam.send(new GetUserCommand({ UserName }), options),
    ),
  );
  return found;
}

/** Gives a new user the role's policies and groups, and then a key. */
async function equipUser(
  aws: Aws,
  UserName: string,
  roleName: string,
  role: Role,
  signal: AbortSignal,
): Promise<AccessKey> {
  const hasPath = role.userPath.length > 1;
  const isUnknownUser = (error: Error): boolean => {
    // A missing policy or group has the same error code.
    if (!isAbout(error, UserName)) return false;
    // A policy for one path does not cover a user whose path IAM does not know yet.
    return isRefusal(error, 'missing') || (hasPath && isRefusal(error, 'denied'));
  };
  const limit = { clock: aws.clock, limitMs: PROPAGATION_WAIT_MS, signal };
  const grant = (ask: (iam: IAMClient, options: AskOptions) => Promise<unknown>): Promise<unknown> =>
    retryWhile(isUnknownUser, limit, () => aws.iam('Error attaching policies to the IAM user', signal, ask));

  for (const PolicyArn of role.policyArns)
    await grant((iam, options) => iam.send(new AttachUserPolicyCommand({ UserName, PolicyArn }), options));
  if (role.policyDocument !== '') {
    const policy = { PolicyName: roleName.slice(0, POLICY_NAME_MAX), PolicyDocument: role.policyDocument };
    await grant((iam, options) => iam.send(new PutUserPolicyCommand({ UserName, ...policy }), options));
  }
  for (const GroupName of role.iamGroups)
    await grant((iam, options) => iam.send(new AddUserToGroupCommand({ UserName, GroupName }), options));
  return retryWhile(isUnknownUser, limit, () => createAccessKey(aws, UserName, signal));
}
