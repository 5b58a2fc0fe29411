import { bindAccountUse } from '@coffer/ldap-client';
import type { PeopleConfig } from '@coffer/ldap-client';
import { singleton } from '@coffer/sdk';
import type { AccountUse } from '@coffer/sdk';
import { readKeytab } from './keytab.ts';
import type { KeytabEntry } from './keytab.ts';

/** The service, as its realm knows it. */
export interface ServiceConfig {
  /** In base64. */
  readonly keytab: string;
  /** The principal whose keys are used: `HTTP/coffer.example.com`, or the account that has this name. */
  readonly serviceAccount: string;
  readonly removesInstance: boolean;
  readonly addsGroupAliases: boolean;
}

export const serviceConfig = singleton<ServiceConfig>('config');
/** Where the groups of users are found, and what tokens are like. */
export const peopleConfig = singleton<PeopleConfig>('config/ldap');

export const bindUse = (config: PeopleConfig): AccountUse => bindAccountUse('config/ldap', config);

/** The keys that tickets may be for. */
export function entriesOf({ keytab, serviceAccount, removesInstance }: ServiceConfig): readonly KeytabEntry[] {
  const [name = '', realm] = serviceAccount.split('@');
  return readKeytab(Buffer.from(keytab, 'base64')).filter((entry) => {
    const parts = removesInstance ? entry.parts.slice(0, 1) : entry.parts;
    return parts.join('/') === name && (realm === undefined || entry.realm === realm);
  });
}
