import { collection } from '@coffer/sdk';
import type { TokenParameters } from '@coffer/sdk';

/** What tokens made by `create/<role>` may be. Names of policies are normalised. */
export interface TokenRole {
  readonly allowedPolicies: readonly string[];
  readonly disallowedPolicies: readonly string[];
  readonly allowedPolicyGlobs: readonly string[];
  readonly disallowedPolicyGlobs: readonly string[];
  /** Lower case; may be globs. Null: never set. */
  readonly allowedEntityAliases: readonly string[] | null;
  readonly orphan: boolean;
  readonly renewable: boolean;
  readonly pathSuffix: string;
  /** The name of the group whose members get temporary access by this role. Absent for an ordinary role. */
  readonly temporaryAccessGroup?: string | undefined;
  readonly parameters: TokenParameters;
  /** Set by the older names of the fields, and shown under them. */
  readonly legacyPeriodSeconds: number;
  readonly legacyExplicitMaxTtlSeconds: number;
  readonly legacyBoundCidrs?: readonly string[];
}

export const roles = collection<TokenRole>('role/');
