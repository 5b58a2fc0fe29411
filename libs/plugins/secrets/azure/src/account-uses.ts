import { secretAccount, secretUse } from '@coffer/schedule/azure';
import { formerConfigUser } from '@coffer/sdk';
import type { ExternalAccounts } from '@coffer/sdk';
import { configs } from './azure.ts';
import type { Azure, Config } from './azure.ts';

/** The mount's client secret, and the former ones that its leases need. */
export const externalAccounts: ExternalAccounts<Azure> = {
  ...secretAccount,
  formerUser: formerConfigUser<Config>(configs.key, secretUse),
};
