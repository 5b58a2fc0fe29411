import type { AwsAccess } from '@coffer/aws-client';
import type { RootSchedule } from '@coffer/schedule';
import { singleton } from '@coffer/sdk';
import type { IdentityTokenSettings } from '@coffer/sdk';

/** The mount's own way into AWS, and the names that it gives. */
export interface Root extends AwsAccess, RootSchedule {
  readonly iamEndpoint: string;
  readonly usernameTemplate: string;
  /** Tried in this order where STS does not answer; each has the region at the same index. */
  readonly stsFallbackEndpoints?: readonly string[];
  readonly stsFallbackRegions?: readonly string[];
  /** If not empty, `roleArn` is assumed with a plugin identity token. */
  readonly identityTokenAudience?: string;
  readonly identityTokenTtlSeconds?: number;
}

/** The settings of a stored record, with defaults for what it lacks. */
export const tokenSettingsOf = (stored: Root): IdentityTokenSettings => ({
  audience: stored.identityTokenAudience ?? '',
  ttlSeconds: stored.identityTokenTtlSeconds ?? 0,
});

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
