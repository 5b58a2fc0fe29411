import { collection } from '@coffer/sdk';
import type { CredentialConfig } from './credential.ts';

/** Makes a user for each who asks. */
export interface Role {
  readonly dbName: string;
  readonly creationStatements: readonly string[];
  readonly revocationStatements: readonly string[];
  readonly rollbackStatements: readonly string[];
  readonly renewStatements: readonly string[];
  /** 0: the mount's. */
  readonly defaultTtlSeconds: number;
  readonly maxTtlSeconds: number;
  readonly credential: CredentialConfig;
  readonly isSharedPerEntity?: boolean;
}

export const roles = collection<Role>('role/');
