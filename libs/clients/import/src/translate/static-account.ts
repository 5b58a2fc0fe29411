import { numberOf, secondsOf, timeOf } from '../go-values.ts';

/** The account of a database or LDAP static role. */
export interface OldStaticAccount extends OldRotation {
  readonly username: string;
  readonly password: string;
  readonly last_vault_rotation?: string;
  readonly next_vault_rotation?: string;
}

export interface OldRotation {
  readonly rotation_period?: unknown;
  readonly rotation_schedule?: string;
  readonly rotation_window?: unknown;
}

/** Some Vault versions store these in seconds. No rotation period is shorter than a second or as long as 30 years. */
const durationOf = (value: unknown): number => (numberOf(value) < 1e9 ? numberOf(value) : secondsOf(value));

export const rotationFields = (old: OldRotation): Readonly<Record<string, unknown>> =>
  old.rotation_schedule
    ? { rotation_schedule: old.rotation_schedule, rotation_window: durationOf(old.rotation_window) }
    : { rotation_period: durationOf(old.rotation_period) };

export const staticAccountFields = (account: OldStaticAccount): Readonly<Record<string, unknown>> => ({
  username: account.username,
  password: account.password,
  last_vault_rotation: timeOf(account.last_vault_rotation),
  next_vault_rotation: timeOf(account.next_vault_rotation),
  ...rotationFields(account),
});
