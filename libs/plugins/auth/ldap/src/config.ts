import { DEFAULT_PEOPLE, bindAccountUse } from '@coffer/ldap-client';
import type { PeopleConfig } from '@coffer/ldap-client';
import type { RootSchedule } from '@coffer/schedule';
import { collection, configAccount } from '@coffer/sdk';
import type { AccountUse, ExternalAccounts, ReadableView } from '@coffer/sdk';

/** The optional members are missing in older records. */
export interface LdapConfig extends PeopleConfig, RootSchedule {
  /** Where `bindpass` is rotated; '' for the URLs of logins. */
  readonly rotationUrl?: string;
  /** Whether a name with `İ` also finds the mapping that Vault stored for it, with `i`. */
  readonly hasSimpleCaseMapping?: boolean;
  /** `rotationIsDisabled` in older records. */
  readonly disablesAutomatedRotation?: boolean;
}

/** The schedule of a stored record, with defaults for what it lacks. */
export const scheduleOf = (config: LdapConfig): RootSchedule => ({
  rootRotation: config.rootRotation,
  rotationIsDisabled: config.rotationIsDisabled ?? config.disablesAutomatedRotation,
});

export const configs = collection<LdapConfig>('');
export const CONFIG = 'config';

export const bindUse = (config: LdapConfig): AccountUse => bindAccountUse('config', config);

export const externalAccounts: ExternalAccounts = configAccount(
  { key: configs.key(CONFIG), get: (view) => configs.get(view, CONFIG) },
  bindUse,
);

/** A mount that nobody has configured asks the directory of its own machine. */
export async function configOf(view: ReadableView): Promise<LdapConfig> {
  return (await configs.get(view, CONFIG)) ?? DEFAULT_PEOPLE;
}
