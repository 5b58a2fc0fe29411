import { keyAccount, keyUse } from '@coffer/schedule/google';
import { formerConfigUser } from '@coffer/sdk';
import type { ExternalAccounts } from '@coffer/sdk';
import { configs } from './config.ts';
import type { Config } from './config.ts';
import type { Gcp } from './gcp.ts';

/** The mount's key, and the former ones that its leases need. */
export const externalAccounts: ExternalAccounts<Gcp> = {
  ...keyAccount,
  formerUser: formerConfigUser<Config>(configs.key, keyUse),
};
