import { GetUserCommand, IAMClient } from '@aws-sdk/client-iam';
import { GetCallerIdentityCommand, STSClient } from '@aws-sdk/client-sts';
import { askAws, awsEndpoint } from './ask-aws.ts';
import { awsError } from './aws-error.ts';
import { awsClientConfig } from './client-config.ts';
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
  config: Omit<MountAccess, 'roleArn'> & { readonly iamEndpoint: string },
  signal: AbortSignal,
): Promise<string> {
  const stsEndpoint = awsEndpoint('sts_endpoint', config.stsEndpoint);
  const iamEndpoint = awsEndpoint('iam_endpoint', config.iamEndpoint);
  const access: MountAccess = { ...config, stsEndpoint, roleArn: '', maxRetries: 0 };
  return askAws('error looking up the access key', signal, signal, async (options) => {
    const asksIam = iamEndpoint !== '' && stsEndpoint === '';
    const client = asksIam ? new IAMClient(awsSettings(access, iamEndpoint)) : stsClient(access);
    try {
      const arn =
        client instanceof IAMClient
          ? (await client.send(new GetUserCommand({}), options)).User?.Arn
          : (await client.send(new GetCallerIdentityCommand({}), options)).Arn;
      if (!arn) throw new Error('the response names no user');
      return arn;
    } finally {
      client.destroy();
    }
  });
}

/** Returns the ID of the server's access key, or undefined if it has a session or no credentials. */
export async function serverKeyId(region: string): Promise<string | undefined> {
  const client = new STSClient(awsClientConfig({ region }));
  try {
    const { accessKeyId, sessionToken } = await client.config.credentials();
    return sessionToken ? undefined : accessKeyId;
  } catch (error) {
    if ((error as Error).name === 'CredentialsProviderError') return undefined;
    throw awsError("error reading the server's credentials", error);
  } finally {
    client.destroy();
  }
}
