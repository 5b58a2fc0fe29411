import {
  AddUserToGroupCommand,
  AttachUserPolicyCommand,
  CreateUserCommand,
  PutUserPolicyCommand,
} from '@aws-sdk/client-iam';
import { createAccessKey, isMissing } from '@coffer/aws-client';
import type { AccessKey } from '@coffer/aws-client';
import { retryWhile } from '@coffer/kernel';
import { defineIntent, defineSecretType, defineSharedSecret } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import type { Aws } from './aws.ts';
import { leaseConfig } from './lease-config.path.ts';
import { ID_TAG, isAnother, removeUser } from './remove-user.ts';
import type { IamUser } from './remove-user.ts';
import type { Role } from './role.ts';
import { root } from './root.ts';
import { accountIdOf, checkMissingUser } from './user-account.ts';
import { newName } from './user-name.ts';

/** IAM is eventually consistent: the next calls may not know a new user. */
const PROPAGATION_WAIT_MS = 30_000;

export const makingUser = defineIntent('user', {
  resource: ({ username }) => username,
  async undo(aws: Aws, user: IamUser, signal: AbortSignal) {
    await removeUser(aws, user, signal, { hasLease: false });
  },
});

export const userSecret = defineSecretType('iam-user', {
  renew: async (_: Aws, _user: IamUser, { view, incrementSeconds }) => {
    const { leaseSeconds = 0, maxSeconds = 0 } = (await leaseConfig.get(view)) ?? {};
    return { ttlSeconds: incrementSeconds || leaseSeconds, maxTtlSeconds: maxSeconds };
  },
  async revoke(aws: Aws, user: IamUser, context) {
    const { servers } = aws;
    const remove = (through: Aws): Promise<boolean> =>
      removeUser(through, user, context.request.signal, { hasLease: true });
    if (await servers.tryEach(context, (route) => aws.through(route, remove))) return;
    await servers.tryEach(context, async (route) => {
      await aws.through(route, (through) => checkMissingUser(through, user, context));
      return true;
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
    const accountId = accountIdOf(await createUser(aws, user, role, signal));
    // A missing policy or group has the same error code.
    const isUnknownUser = ({ cause, message }: Error): boolean => isMissing(cause ?? {}) && message.includes(username);
    const limit = { clock: aws.clock, limitMs: PROPAGATION_WAIT_MS, signal };
    await retryWhile(isUnknownUser, limit, () => equipUser(aws, username, roleName, role, signal));
    const key = await retryWhile(isUnknownUser, limit, () => createAccessKey(aws, username, signal));
    return { user: { ...user, accountId, iamEndpoint }, key };
  });
}

/** @returns its ARN, unless the response was lost */
async function createUser(aws: Aws, user: IamUser, role: Role, signal: AbortSignal): Promise<string | undefined> {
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
  try {
    return await aws.iam('Error creating IAM user', signal, async (iam, options) => {
      try {
        return (await iam.send(command, options)).User?.Arn;
      } catch (error) {
        // A request whose answer came too late was sent again, and finds the user that the first one made.
        const isThere = (error as Error).name === 'EntityAlreadyExistsException';
        if (!isThere || (await isAnother(aws, user, signal, true))) throw error;
        return undefined;
      }
    });
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === 'bad-request') aws.absentUsers.set(id, true);
    throw error;
  }
}

async function equipUser(aws: Aws, username: string, roleName: string, role: Role, signal: AbortSignal): Promise<void> {
  const user = { UserName: username };
  await aws.iam('Error attaching policies to the IAM user', signal, async (iam, options) => {
    for (const PolicyArn of role.policyArns)
      await iam.send(new AttachUserPolicyCommand({ ...user, PolicyArn }), options);
    if (role.policyDocument !== '')
      await iam.send(
        new PutUserPolicyCommand({ ...user, PolicyName: roleName, PolicyDocument: role.policyDocument }),
        options,
      );
    for (const GroupName of role.iamGroups) await iam.send(new AddUserToGroupCommand({ ...user, GroupName }), options);
  });
}
