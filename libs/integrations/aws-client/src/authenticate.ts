import { GetUserCommand, IAMClient } from '@aws-sdk/client-iam';
import { GetCallerIdentityCommand } from '@aws-sdk/client-sts';
import { askAws, awsEndpoint } from './ask-aws.ts';
import { awsSettings, stsClient } from './settings.ts';
import type { AwsAccess, MountAccess } from './settings.ts';

/**
 * Has AWS verify an access key, which needs no permission. It calls a custom IAM endpoint if there is one, since STS
 * may then be out of reach.
 *
 * @throws RequestError unless the key is valid
 */
export function authenticateKey(
  config: Omit<AwsAccess, 'roleArn'> & { readonly iamEndpoint: string },
  signal: AbortSignal,
): Promise<void> {
  const stsEndpoint = awsEndpoint('sts_endpoint', config.stsEndpoint);
  const iamEndpoint = awsEndpoint('iam_endpoint', config.iamEndpoint);
  const access: MountAccess = { ...config, stsEndpoint, roleArn: '', maxRetries: 0, nodeIdentity: 'never' };
  return askAws('error verifying the access key', signal, signal, async (options) => {
    const client = iamEndpoint === '' ? stsClient(access) : new IAMClient(awsSettings(access, iamEndpoint));
    try {
      if (client instanceof IAMClient) await client.send(new GetUserCommand({}), options);
      else await client.send(new GetCallerIdentityCommand({}), options);
    } catch (error) {
      // AWS denies access only to a valid signature.
      if ((error as Error).name !== 'AccessDenied') throw error;
    } finally {
      client.destroy();
    }
  });
}

/** Returns the ARN of an access key's user. Asks STS, unless only IAM has a custom endpoint. @throws RequestError */
export function userArnOfKey(
  config: Omit<AwsAccess, 'roleArn'> & { readonly iamEndpoint: string },
  signal: AbortSignal,
): Promise<string | undefined> {
  const stsEndpoint = awsEndpoint('sts_endpoint', config.stsEndpoint);
  const iamEndpoint = awsEndpoint('iam_endpoint', config.iamEndpoint);
  const access: MountAccess = { ...config, stsEndpoint, roleArn: '', maxRetries: 0, nodeIdentity: 'never' };
  return askAws('error looking up the access key', signal, signal, async (options) => {
    const asksIam = iamEndpoint !== '' && stsEndpoint === '';
    const client = asksIam ? new IAMClient(awsSettings(access, iamEndpoint)) : stsClient(access);
    try {
      if (client instanceof IAMClient) return (await client.send(new GetUserCommand({}), options)).User?.Arn;
      return (await client.send(new GetCallerIdentityCommand({}), options)).Arn;
    } finally {
      client.destroy();
    }
  });
}
