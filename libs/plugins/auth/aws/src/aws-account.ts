import type { EC2Client, Instance } from '@aws-sdk/client-ec2';
import { GetInstanceProfileCommand, GetRoleCommand, GetUserCommand, IAMClient } from '@aws-sdk/client-iam';
import type { AccessKey, AskOptions, IamAsker, MountAccess } from '@coffer/aws-client';
import { askAws, awsSettings } from '@coffer/aws-client';
import type { Clock } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import { canonicalArn, principalOf } from './principal.ts';
import type { Principal } from './principal.ts';

export interface AccountAccess extends MountAccess {
  readonly ec2Endpoint: string;
  readonly iamEndpoint: string;
}

/** What IAM says of somebody: his ARN with its path, and the id that nobody else ever gets. */
export interface KnownPrincipal {
  readonly arn: string;
  readonly id: string;
}

/** An account of AWS, in one region, as credentials of the mount see it. */
export class AwsAccount implements IamAsker {
  readonly clock: Clock;
  readonly #access: AccountAccess;
  readonly #ended: AbortSignal;
  #iam: IAMClient | undefined;
  #ec2: EC2Client | undefined;

  constructor(access: AccountAccess, clock: Clock, ended: AbortSignal) {
    this.clock = clock;
    this.#access = access;
    this.#ended = ended;
  }

  iam<T>(doing: string, signal: AbortSignal, ask: (iam: IAMClient, options: AskOptions) => Promise<T>): Promise<T> {
    return askAws(doing, signal, this.#ended, (options) => {
      this.#iam ??= new IAMClient(awsSettings(this.#access, this.#access.iamEndpoint));
      return ask(this.#iam, options);
    });
  }

  iamWith(key: AccessKey): IAMClient {
    return new IAMClient(awsSettings({ ...this.#access, ...key, roleArn: '' }, this.#access.iamEndpoint));
  }

  /** Ends the connections. */
  close(): void {
    this.#iam?.destroy();
    this.#ec2?.destroy();
  }

  /**
   * What IAM knows of a principal. Another account may have one of the same name: it is not taken for this one.
   *
   * @throws RequestError
   */
  async known(principal: Principal, signal: AbortSignal): Promise<KnownPrincipal> {
    const { kind, name } = principal;
    const arn = canonicalArn(principal);
    const found = await this.iam(`unable to resolve ARN "${arn}" to internal ID`, signal, async (iam, options) => {
      if (kind === 'user') {
        const { User: user } = await iam.send(new GetUserCommand({ UserName: name }), options);
        return { arn: user?.Arn, id: user?.UserId };
      }
      if (kind === 'role') {
        const { Role: role } = await iam.send(new GetRoleCommand({ RoleName: name }), options);
        return { arn: role?.Arn, id: role?.RoleId };
      }
      const command = new GetInstanceProfileCommand({ InstanceProfileName: name });
      const { InstanceProfile: profile } = await iam.send(command, options);
      return { arn: profile?.Arn, id: profile?.InstanceProfileId };
    });
    if (!found.arn || !found.id || canonicalArn(principalOf(found.arn)) !== arn)
      throw badRequest(
        `cannot look up ${arn}: the credentials of the mount belong to another account; write config/sts/${principal.accountId}`,
      );
    return { arn: found.arn, id: found.id };
  }

  /** ARN of the one role of an instance profile. @throws RequestError */
  async roleOfProfile(profileArn: string, signal: AbortSignal): Promise<string> {
    const { name } = principalOf(profileArn);
    const command = new GetInstanceProfileCommand({ InstanceProfileName: name });
    const { InstanceProfile: profile } = await this.iam(
      'error looking up an instance profile',
      signal,
      (iam, options) => iam.send(command, options),
    );
    const [role, ...more] = profile?.Roles ?? [];
    if (profile?.Arn !== profileArn || !role?.Arn || more.length > 0)
      throw badRequest(`IAM role ARN of the instance profile ${profileArn} could not be fetched`);
    return role.Arn;
  }

  /** @returns undefined where the account has no such instance. @throws RequestError */
  async instance(id: string, accountId: string, signal: AbortSignal): Promise<Instance | undefined> {
    // IAM logins do not need it.
    const ec2 = await import('./ec2-client.ts');
    const { Reservations: found = [] } = await askAws(`error looking up ${id}`, signal, this.#ended, (options) => {
      this.#ec2 ??= new ec2.EC2Client(awsSettings(this.#access, this.#access.ec2Endpoint));
      return this.#ec2.send(new ec2.DescribeInstancesCommand({ InstanceIds: [id] }), options);
    });
    const own = found.filter(({ OwnerId }) => OwnerId === accountId).flatMap(({ Instances = [] }) => Instances);
    return own.find(({ InstanceId }) => InstanceId === id);
  }
}
