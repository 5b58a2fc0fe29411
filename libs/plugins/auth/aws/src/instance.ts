import type { Instance } from '@aws-sdk/client-ec2';
import { badRequest } from '@coffer/sdk';
import type { ReadableView, Request } from '@coffer/sdk';
import type { AwsMount } from './aws-mount.ts';
import { isBoundTo } from './principal.ts';
import type { InstanceBounds } from './role.ts';

/** Where an instance is. */
export interface InstancePlace {
  readonly instanceId: string;
  readonly accountId: string;
  readonly region: string;
}

/** An instance that runs. @throws RequestError */
export function runningInstance(
  aws: AwsMount,
  view: ReadableView,
  place: InstancePlace,
  request: Request,
): Promise<Instance> {
  const { instanceId, accountId, region } = place;
  return aws.instances.ask(request, place, async () => {
    const account = await aws.account(view, accountId, region);
    const instance = await aws.complaints.asked('failed to verify instance ID: the EC2 lookup failed', () =>
      account.instance(instanceId, accountId, request.signal),
    );
    if (!instance) throw badRequest('failed to verify instance ID: no instance details found in reservations');
    if (instance.State?.Name !== 'running')
      throw badRequest("failed to verify instance ID: instance is not in 'running' state");
    return instance;
  });
}

/**
 * Holds an instance to the rules of a role.
 *
 * @throws RequestError that names the first rule which it breaks
 */
export async function checkInstance(
  aws: AwsMount,
  view: ReadableView,
  roleName: string,
  bounds: InstanceBounds,
  [instance, place]: readonly [Instance, InstancePlace],
  request: Request,
): Promise<void> {
  const refuse = (what: string, found = ''): Error =>
    badRequest(`Error validating instance: ${what} "${found}" does not belong to role "${roleName}"`);
  const facts: readonly (readonly [string, readonly string[], string | undefined])[] = [
    ['region', bounds.regions, place.region],
    ['instance ID', bounds.instanceIds ?? [], instance.InstanceId],
    ['account ID', bounds.accountIds, place.accountId],
    ['AMI ID', bounds.amiIds, instance.ImageId],
    ['subnet ID', bounds.subnetIds, instance.SubnetId],
    ['VPC ID', bounds.vpcIds, instance.VpcId],
  ];
  for (const [what, allowed, found] of facts)
    if (allowed.length > 0 && (found === undefined || !allowed.includes(found))) throw refuse(what, found);
  const profileArn = instance.IamInstanceProfile?.Arn ?? '';
  if (bounds.profileArns.length > 0 && !bounds.profileArns.some((bound) => isBoundTo(bound, profileArn)))
    throw refuse('IAM instance profile ARN', profileArn);
  if (bounds.roleArns.length === 0) return;
  if (profileArn === '') throw refuse('IAM role ARN');
  const account = await aws.account(view, place.accountId, place.region);
  const roleArn = await aws.complaints.asked('failed to look up the role of the instance in IAM', () =>
    account.roleOfProfile(profileArn, request.signal),
  );
  if (!bounds.roleArns.some((bound) => isBoundTo(bound, roleArn))) throw refuse('IAM role ARN', roleArn);
}
