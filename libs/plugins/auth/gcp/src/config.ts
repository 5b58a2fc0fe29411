import type { AccountKey } from '@coffer/schedule/google';
import type { RootSchedule } from '@coffer/schedule';
import { singleton } from '@coffer/sdk';
import type { IdentityTokenSettings, ReadableView } from '@coffer/sdk';

/** Google's APIs, by their names in `custom_endpoint`. */
export const ENDPOINTS = {
  api: 'https://www.googleapis.com',
  iam: 'https://iam.googleapis.com',
  crm: 'https://cloudresourcemanager.googleapis.com',
  compute: 'https://compute.googleapis.com/compute/v1',
} as const;

export type Api = keyof typeof ENDPOINTS;

export const IAM_METADATA = ['project_id', 'role', 'service_account_id', 'service_account_email'];
export const GCE_METADATA = [
  ...['instance_creation_timestamp', 'instance_id', 'instance_name', 'project_id', 'project_number', 'role'],
  ...['service_account_id', 'service_account_email', 'zone'],
];

export interface Config extends RootSchedule {
  readonly key?: AccountKey | undefined;
  readonly identityToken: IdentityTokenSettings;
  /** The account that the mount impersonates with its identity token. */
  readonly serviceAccountEmail: string;
  readonly endpoints: Readonly<Partial<Record<Api, string>>>;
  /** What a read returns, where `endpoints` has complete URLs. Optional in stored records. */
  readonly endpointsAsWritten?: Config['endpoints'];
  /** Empty, like the next, for `role_id`. */
  readonly iamAlias: string;
  readonly gceAlias: string;
  readonly iamMetadata: readonly string[];
  readonly gceMetadata: readonly string[];
}

const DEFAULT_CONFIG: Config = {
  identityToken: { audience: '', ttlSeconds: 0 },
  serviceAccountEmail: '',
  endpoints: {},
  iamAlias: '',
  gceAlias: '',
  iamMetadata: IAM_METADATA,
  gceMetadata: GCE_METADATA,
};

export const configs = singleton<Config>('config');

/** A mount works without a configuration, by the server's own identity. */
export const configOf = async (view: ReadableView): Promise<Config> => (await configs.get(view)) ?? DEFAULT_CONFIG;

export const endpointOf = ({ endpoints }: Config, api: Api): string =>
  (endpoints[api] ?? ENDPOINTS[api]).replace(/\/+$/, '');
