import { collection } from '@coffer/sdk';

/** Makes an account for each who asks. The texts are templates of LDIF. */
export interface Role {
  readonly creationLdif: string;
  readonly deletionLdif: string;
  /** '': `deletionLdif` undoes what was begun. */
  readonly rollbackLdif: string;
  readonly usernameTemplate: string;
  /** 0: the mount's. */
  readonly defaultTtlSeconds: number;
  readonly maxTtlSeconds: number;
  readonly isSharedPerEntity?: boolean;
}

export const roles = collection<Role>('role/');
