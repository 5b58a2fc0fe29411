import { parseTruth } from '@coffer/kernel';
import type { Pki } from '../pki.ts';
import { accountPathsOfAcme } from './accounts.path.ts';
import { acmeConfig } from './acme-config.ts';
import { authorizationPathsOfAcme } from './authorizations.path.ts';
import { bindingPaths } from './bindings.path.ts';
import { acmeConfigPath } from './config.path.ts';
import { directoryPathsOfAcme } from './directory.path.ts';
import { finalizePathsOfAcme } from './finalize.path.ts';
import { acmeImportPaths } from './import.path.ts';
import { managementPaths } from './management.path.ts';
import { nonceEpoch } from './nonces.ts';
import { endingOrders, orderPathsOfAcme } from './orders.path.ts';
import { renewalInfoPaths } from './renewal-info.path.ts';
import { revokeCertPaths } from './revoke-cert.path.ts';
import { validating } from './validation.ts';

/** All that speaks ACME (RFC 8555). */
export const acmePaths = [
  acmeConfigPath,
  ...directoryPathsOfAcme,
  ...accountPathsOfAcme,
  ...managementPaths,
  ...bindingPaths,
  ...acmeImportPaths,
  ...orderPathsOfAcme,
  ...authorizationPathsOfAcme,
  ...finalizePathsOfAcme,
  ...revokeCertPaths,
  ...renewalInfoPaths,
];

export const acmeTasks = [endingOrders, validating];

/** What the former active node was shown is unknown to this one: its nonces are good no more. */
export async function beginAcme({ mount }: Pki): Promise<void> {
  if (!(await acmeConfig.get(mount.view))?.enabled) return;
  await mount.transact((view) => nonceEpoch.put(view, { id: mount.random.uuid() }));
}

/** `VAULT_DISABLE_PUBLIC_ACME`, or the same of Coffer; a value that is no boolean counts as yes, as in Vault. */
export function isPublicAcmeOff(environment: Readonly<Record<string, string | undefined>>): boolean {
  const text = environment.COFFER_DISABLE_PUBLIC_ACME || environment.VAULT_DISABLE_PUBLIC_ACME;
  return text !== undefined && text !== '' && parseTruth(text) !== false;
}
