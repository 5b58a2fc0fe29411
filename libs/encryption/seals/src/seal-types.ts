import type { SealType } from '@coffer/sdk';
import { awskms } from './awskms/awskms.seal.ts';
import { azurekeyvault } from './azurekeyvault/azurekeyvault.seal.ts';
import { gcpckms } from './gcpckms/gcpckms.seal.ts';
import { pkcs11 } from './pkcs11/pkcs11.seal.ts';
import { reloadingCredentials } from './reloading-credentials.ts';
import { staticKey } from './static/static.seal.ts';
import { transit } from './transit/transit.seal.ts';

/** All seals that unseal by themselves. */
export const SEAL_TYPES: readonly SealType[] = [
  ...[awskms, azurekeyvault, gcpckms].map(reloadingCredentials),
  // Wrong PINs lock an HSM, so a new PIN is tried only after SIGHUP.
  pkcs11,
  reloadingCredentials(transit),
  staticKey,
];
