import { DEFAULT_PEOPLE } from '@coffer/ldap-client';
import type { PeopleConfig } from '@coffer/ldap-client';
import { collection } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';

/** The optional members are missing in older records. */
export interface LdapConfig extends PeopleConfig {
  /** Where `bindpass` is rotated; '' for the URLs of logins. */
  readonly rotationUrl?: string;
  readonly disablesAutomatedRotation?: boolean;
}

export const configs = collection<LdapConfig>('');
export const CONFIG = 'config';

/** A mount that nobody has configured asks the directory of its own machine. */
export async function configOf(view: ReadableView): Promise<LdapConfig> {
  return (await configs.get(view, CONFIG)) ?? DEFAULT_PEOPLE;
}
