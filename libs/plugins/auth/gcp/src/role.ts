import { collection } from '@coffer/sdk';
import type { TokenParameters } from '@coffer/sdk';

/** An empty list restricts nothing. */
export interface Role {
  /** Names entity aliases by default. */
  readonly id: string;
  readonly type: 'iam' | 'gce';
  /** Email addresses and unique IDs. In an iam role, `*` stands for all. */
  readonly serviceAccounts: readonly string[];
  readonly projects: readonly string[];
  readonly addsGroupAliases: boolean;
  /** Of iam roles: the longest remaining lifetime of a JWT. */
  readonly jwtSecondsMax: number;
  /** Of iam roles: whether an instance may log in as its service account. */
  readonly allowsInstances: boolean;
  /** Of gce roles, like the three that follow. */
  readonly zones: readonly string[];
  /** Ignored if there are zones. */
  readonly regions: readonly string[];
  readonly instanceGroups: readonly string[];
  readonly labels: readonly (readonly [key: string, value: string])[];
  readonly parameters: TokenParameters;
  /** Token fields that were written by their deprecated names. */
  readonly older: readonly string[];
}

export const roles = collection<Role>('role/');

/** The bounds on the JWT itself, which a renewal no longer has. */
export const tokenBoundsOf = ({ allowsInstances, jwtSecondsMax }: Role): unknown => [allowsInstances, jwtSecondsMax];
