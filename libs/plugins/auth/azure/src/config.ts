import { AZURE_CLOUD_NAMES, findAzureCloud } from '@coffer/cloud-client/azure-clouds';
import type { AzureCloud } from '@coffer/cloud-client/azure-clouds';
import type { RootSchedule } from '@coffer/schedule';
import { badRequest, singleton } from '@coffer/sdk';
import type { IdentityTokenSettings } from '@coffer/sdk';

/** A root rotation that has not finished. */
export interface Rotation {
  /** The new secret, until Entra ID accepts it and it becomes `clientSecret`. */
  readonly nextSecret?: string;
  readonly nextKeyId: string;
  /** Of the secret that is removed afterwards; missing if it could not be identified. */
  readonly formerKeyId?: string | undefined;
}

export interface Config extends RootSchedule {
  readonly tenantId: string;
  /** The audience of accepted tokens. */
  readonly resource: string;
  /** As it was written; empty for the public cloud. */
  readonly environment: string;
  readonly clientId: string;
  readonly clientSecret: string;
  /** Known only for a secret that the mount created. */
  readonly secretKeyId?: string | undefined;
  readonly rotation?: Rotation | undefined;
  readonly identityToken: IdentityTokenSettings;
  readonly secretTtlSeconds: number;
  readonly retriesMax: number;
  /** Stored to be read back only, like the next. */
  readonly retryDelaySeconds: number;
  readonly retryDelaySecondsMax: number;
}

export const DEFAULT_CONFIG: Config = {
  tenantId: '',
  resource: '',
  environment: '',
  clientId: '',
  clientSecret: '',
  identityToken: { audience: '', ttlSeconds: 0 },
  secretTtlSeconds: 4380 * 3600,
  retriesMax: 3,
  retryDelaySeconds: 4,
  retryDelaySecondsMax: 60,
};

export const configs = singleton<Config>('config');

/** @throws RequestError `bad-request` */
export function cloudOf(environment: string): AzureCloud {
  const cloud = findAzureCloud(environment);
  if (!cloud) throw badRequest(`environment: expected one of ${AZURE_CLOUD_NAMES}`);
  return cloud;
}
