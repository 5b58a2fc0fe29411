import { RequestError, collection } from '@coffer/sdk';
import type { LoginGrant, TokenParameters } from '@coffer/sdk';
import type { Config } from './config.ts';

export const BOUNDS = [
  'bound_service_principal_ids',
  'bound_group_ids',
  'bound_subscription_ids',
  'bound_resource_groups',
  'bound_locations',
  'bound_scale_sets',
] as const;

export type Bounds = Readonly<Partial<Record<(typeof BOUNDS)[number], readonly string[]>>>;

export interface Role {
  /** One that was never written is missing. */
  readonly bounds: Bounds;
  readonly parameters: TokenParameters;
  /** Token fields that were written by their deprecated names. */
  readonly older: readonly string[];
}

export const roles = collection<Role>('role/');

/** All that decides whose token is accepted. */
export const boundsOf = ({ bounds }: Role, config: Config | undefined): unknown => [
  BOUNDS.map((name) => bounds[name] ?? []),
  config?.tenantId,
  config?.resource,
  config?.environment,
];

/** Whether a list of principals or groups restricts anything. */
export const isSpecific = (list: readonly string[] = []): boolean => list.length > 0 && list.join() !== '*';

/** A rejected login. Vault's clients know status 500 for these. */
export const rejected = (reason: string): RequestError => new RequestError('mistake', reason);

/** As in Vault, a role must bind principals or groups, and only one of the two by `*`. */
export function admitsNobody({ bound_service_principal_ids: ids = [], bound_group_ids: groups = [] }: Bounds): boolean {
  return !isSpecific(ids) && !isSpecific(groups) && ids.length === groups.length;
}

export const NOBODY =
  "the role accepts no login: bound_service_principal_ids and bound_group_ids are both empty or both '*'";

/** See `LoginGrant.bindings`. */
export const bindingsOf = ({ bounds }: Role): LoginGrant['bindings'] =>
  Object.fromEntries(Object.entries(bounds).filter(([, values]) => isSpecific(values)));
