import type { AwsAccess } from '@coffer/aws-client';
import { accessKeyUse } from '@coffer/schedule';
import type { RootSchedule } from '@coffer/schedule';
import { collection, singleton } from '@coffer/sdk';
import type { AccountUse, IdentityTokenSettings } from '@coffer/sdk';

/** How the mount asks AWS, and what it wants of signed requests. */
export interface ClientConfig extends Omit<AwsAccess, 'region' | 'roleArn' | 'externalId'>, RootSchedule {
  readonly ec2Endpoint: string;
  readonly iamEndpoint: string;
  /** Whether STS is asked in the region that a client has signed for. */
  readonly usesRegionOfClient: boolean;
  /** What the header `X-Vault-AWS-IAM-Server-ID` must say; '' for anything. */
  readonly serverId: string;
  /** Further headers `X-Amz-…` that a signed request may have, in lower case; null until it is set. */
  readonly allowedHeaders: readonly string[] | null;
  /** Fields that a read returns as they were written, by their names in the API. Missing in older records. */
  readonly asSent?: Readonly<Record<string, unknown>>;
}

/** The role that the mount assumes with a plugin identity token, if there is an audience. */
export const federationOf = ({ asSent = {} }: ClientConfig): IdentityTokenSettings & { readonly roleArn: string } => ({
  audience: (asSent.identity_token_audience as string | undefined) ?? '',
  ttlSeconds: (asSent.identity_token_ttl as number | undefined) ?? 0,
  roleArn: (asSent.role_arn as string | undefined) ?? '',
});

/** The schedule of a stored record, with defaults for what it lacks. */
export const scheduleOf = ({ rootRotation, asSent }: ClientConfig): RootSchedule => ({
  rootRotation,
  rotationIsDisabled: asSent?.disable_automated_rotation === true,
});

export const clientConfig = singleton<ClientConfig>('config/client');

export const keyUse = (config: ClientConfig): AccountUse | undefined => accessKeyUse('config/client', config);

export const NO_CLIENT_CONFIG: ClientConfig = {
  accessKey: '',
  secretKey: '',
  ec2Endpoint: '',
  iamEndpoint: '',
  stsEndpoint: '',
  stsRegion: '',
  maxRetries: -1,
  usesRegionOfClient: false,
  serverId: '',
  allowedHeaders: null,
};

/** The role that the mount assumes to look at what is in an account. */
export interface StsRole {
  readonly roleArn: string;
  /** What the role wants to hear from whoever assumes it; '' for nothing. */
  readonly externalId: string;
}

/** By the id of an account of AWS. */
export const stsRoles = collection<StsRole>('config/sts/');
