import type { AwsAccess } from '@coffer/aws-client';
import { singleton } from '@coffer/sdk';

/** The mount's own way into AWS, and the names that it gives. */
export interface Root extends AwsAccess {
  readonly iamEndpoint: string;
  readonly usernameTemplate: string;
  /** Tried in this order where STS does not answer; each has the region at the same index. */
  readonly stsFallbackEndpoints?: readonly string[];
  readonly stsFallbackRegions?: readonly string[];
  /** These two have no effect, and are kept for clients that compare what they read with what they wrote. */
  readonly identityTokenTtlSeconds?: number;
  readonly rotationIsDisabled?: boolean;
}

export const root = singleton<Root>('config/root');

export const NO_ROOT: Root = {
  accessKey: '',
  secretKey: '',
  region: '',
  iamEndpoint: '',
  stsEndpoint: '',
  stsRegion: '',
  maxRetries: -1,
  roleArn: '',
  usernameTemplate: '',
};
