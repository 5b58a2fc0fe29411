import { AssumeRoleCommand, STSClient } from '@aws-sdk/client-sts';
import type { STSClientConfig } from '@aws-sdk/client-sts';
import { badRequest } from '@coffer/sdk';
import type { NodeIdentity } from '@coffer/sdk';
import { awsClientConfig } from './client-config.ts';
import type { ClientAccess } from './client-config.ts';

/** Credentials for AWS, and the places that are asked. */
export interface AwsAccess extends Pick<ClientAccess, 'lookup'> {
  /**
   * Empty: what AWS's libraries find in the server's environment, or the role of its machine, as far as `nodeIdentity`
   * allows it.
   */
  readonly accessKey: string;
  /** Secret. */
  readonly secretKey: string;
  /** Empty: that of the server's environment. */
  readonly region: string;
  /** Empty: that of AWS. */
  readonly stsEndpoint: string;
  readonly stsRegion: string;
  /** Negative: as often as AWS's libraries do by themselves. */
  readonly maxRetries: number;
  /** Assumed before anything else, if not empty. */
  readonly roleArn: string;
  /** What the role wants to hear from whoever assumes it; nothing if left out or empty. */
  readonly externalId?: string;
}

/** The same for a mount, which may have to bring credentials of its own. */
export interface MountAccess extends AwsAccess {
  /** Of the mount's `SystemView`. */
  readonly nodeIdentity: NodeIdentity;
}

/** What the clients of all services take: `new IAMClient(awsSettings(access, iamEndpoint))`. */
export type AwsSettings = Pick<STSClientConfig, 'region' | 'maxAttempts' | 'requestHandler' | 'credentials'> & {
  readonly endpoint?: string;
};

/**
 * Settings for any client. A role is assumed when the client needs it, and again before the session ends.
 *
 * @param endpoint URL of the service; '' for that of AWS
 * @throws RequestError `bad-request` where the mount needs credentials of its own
 */
export function awsSettings(access: MountAccess, endpoint: string): AwsSettings {
  refuseNodeIdentity(access, endpoint);
  const own = awsClientConfig({ ...access, endpoint });
  if (access.roleArn === '') return own;
  refuseNodeIdentity(access, access.stsEndpoint);
  const sts = new STSClient(awsClientConfig({ ...access, region: stsRegionOf(access), endpoint: access.stsEndpoint }));
  return { ...own, credentials: () => assumeRole(sts, access) };
}

/** A client of STS, at the place that the configuration names. @throws RequestError as `awsSettings` does */
export const stsClient = (access: MountAccess): STSClient =>
  new STSClient(awsSettings({ ...access, region: stsRegionOf(access) }, access.stsEndpoint));

/** An endpoint of the mount's own would get sessions of the node, and requests that it has signed. */
function refuseNodeIdentity({ accessKey, nodeIdentity }: MountAccess, endpoint: string): void {
  if (accessKey !== '' || nodeIdentity === 'anywhere' || (nodeIdentity === 'own-places' && endpoint === '')) return;
  throw badRequest(
    nodeIdentity === 'never'
      ? 'access_key and secret_key: expected in a namespace, where mounts do not get the credentials of the server'
      : 'access_key and secret_key: expected beside an endpoint in a namespace: the credentials of the server go to AWS alone',
  );
}

const stsRegionOf = ({ region, stsRegion }: AwsAccess): string => stsRegion || region;

/** The credentials of a new session, for a client's `credentials`. @throws what STS's client throws */
export async function assumeRole(
  sts: STSClient,
  wanted: Pick<AwsAccess, 'roleArn' | 'externalId'> & { readonly sessionName?: string },
) {
  const { roleArn, externalId, sessionName = 'coffer' } = wanted;
  const role = { RoleArn: roleArn, RoleSessionName: sessionName, ...(externalId ? { ExternalId: externalId } : {}) };
  const { Credentials: made } = await sts.send(new AssumeRoleCommand(role));
  return {
    accessKeyId: made?.AccessKeyId ?? '',
    secretAccessKey: made?.SecretAccessKey ?? '',
    ...(made?.SessionToken === undefined ? {} : { sessionToken: made.SessionToken }),
    ...(made?.Expiration === undefined ? {} : { expiration: made.Expiration }),
  };
}
