import type { AccessKey } from '@coffer/aws-client';
import { collection } from '@coffer/sdk';

/** A user of AWS who stays, and whose key is replaced again and again. */
export interface StaticRole {
  readonly username: string;
  readonly periodSeconds: number;
  readonly key: AccessKey;
  /** When the key is replaced, in wall-clock milliseconds. */
  readonly nextMs: number;
}

export const staticRoles = collection<StaticRole>('static-role/');
