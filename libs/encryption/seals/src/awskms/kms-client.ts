import { KMSClient } from '@aws-sdk/client-kms';
import { STSClient } from '@aws-sdk/client-sts';
import { fromIni } from '@aws-sdk/credential-provider-ini';
import { fromTokenFile } from '@aws-sdk/credential-provider-web-identity';
import { assumeRole, awsClientConfig } from '@coffer/aws-client';
import type { ClientAccess } from '@coffer/aws-client';
import { regionProvider } from '@coffer/aws-client/region';

/** Where the seal's credentials come from, beside access keys. '' is not set. */
export interface KmsIdentity {
  /** In the place of `~/.aws/credentials`. */
  readonly credentialsFile: string;
  readonly profile: string;
  /** Assumed with the web identity token if there is one, else with the other credentials. */
  readonly roleArn: string;
  readonly sessionName: string;
  readonly tokenFile: string;
}

export type KmsAccess = ClientAccess & KmsIdentity;

/** A client that renews its credentials before they expire. `destroy` also ends its connections to STS. */
export function kmsClient(access: KmsAccess): KMSClient {
  const { credentialsFile, profile, roleArn, sessionName, tokenFile } = access;
  const { endpoint, ...shared } = awsClientConfig({ maxRetries: 1, ...access });
  const source = { ...(credentialsFile ? { filepath: credentialsFile } : {}), ...(profile ? { profile } : {}) };
  const base = {
    ...shared,
    region: access.region || regionProvider(endpoint, profile),
    ...(credentialsFile || profile ? { credentials: fromIni(source) } : {}),
  };
  const config = { ...base, ...(endpoint === undefined ? {} : { endpoint }) };
  if (roleArn === '') return new KMSClient(config);
  if (tokenFile !== '') {
    const credentials = fromTokenFile({ roleArn, roleSessionName: sessionName, webIdentityTokenFile: tokenFile });
    return new KMSClient({ ...config, credentials });
  }
  const sts = new STSClient(base);
  return new KMSClient({ ...config, credentials: () => assumeRole(sts, { roleArn, sessionName }) });
}
