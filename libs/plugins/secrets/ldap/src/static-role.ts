import type { RoleUser, StaticUser } from '@coffer/schedule';
import { collection } from '@coffer/sdk';
import type { Account } from './account-password.ts';

/** What a static role stores for each of its accounts. */
export interface RoleAccount extends Account, RoleUser {}

/** An account whose password is changed again and again. */
export interface StaticRole extends RoleAccount, StaticUser<RoleAccount> {
  /** The served account's password before, for clients that have not heard of the change yet. Secret. */
  readonly formerPassword: string;
  /** Created in a self-managed mount. A role outlives the configuration that says so. */
  readonly isSelfManaged?: true;
}

export const staticRoles = collection<StaticRole>('static-role/');

export const describeChange = ({ changedMs }: StaticRole): Readonly<Record<string, unknown>> =>
  changedMs === undefined ? {} : { last_vault_rotation: new Date(changedMs).toISOString() };
