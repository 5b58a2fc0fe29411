import type { Connect } from '@coffer/cloud-client';
import { httpClient } from '@coffer/http-client';
import type { EngineType, MountContext, RoleKind } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { externalAccounts } from './account-uses.ts';
import { deleteAllAccounts } from './account-changes.ts';
import { accounts, storedAccounts } from './account.ts';
import { accountPaths } from './accounts.path.ts';
import { cleanupItems } from './cleanup-item.ts';
import { cleanupPath, cleanupsPath } from './cleanup.path.ts';
import { cleaningUp, creating } from './cleanup.ts';
import { configPath, keyReplacement, rootRotation, rotateRootPath } from './config.path.ts';
import { credentialPaths } from './credentials.path.ts';
import { forgetOldDeletions } from './deleted-accounts.ts';
import { Gcp } from './gcp.ts';
import { importPaths } from './import.path.ts';
import { keySecret } from './key-lease.ts';
import { records } from './record-kinds.ts';

const RETAINED = ['roleset', 'static-account'] as const;

@SecretsEngine()
export class GcpEngine implements EngineType<Gcp> {
  readonly help = {
    synopsis: 'Generates Google Cloud service account keys and OAuth 2.0 access tokens.',
    description:
      'A roleset has a service account that the mount creates. Static and impersonated accounts use existing ones.',
  };
  readonly roles: readonly RoleKind[] = [
    {
      records: accounts('roleset'),
      folder: 'roleset/',
      usedBy: /^(roleset\/:name\/(key|token)$|(key|token)\/)/,
      ownsAccount: () => true,
    },
    {
      records: accounts('static-account'),
      folder: 'static-account/',
      usedBy: /^static-account\/:name\/(key|token)$/,
      ownsAccount: () => true,
    },
    {
      records: accounts('impersonated-account'),
      folder: 'impersonated-account/',
      usedBy: /^impersonated-account\/:name\/token$/,
    },
  ];
  readonly externalAccounts = externalAccounts;
  readonly records = records;
  readonly periodicWork = 'maintenance';
  readonly paths = [
    configPath,
    rotateRootPath,
    ...accountPaths,
    ...credentialPaths,
    cleanupsPath,
    cleanupPath,
    ...importPaths,
  ];
  readonly secretTypes = [keySecret];
  readonly intentTypes = [creating];
  readonly taskTypes = [cleaningUp, rootRotation, keyReplacement.task];
  protected readonly connect: Connect = httpClient;

  create(mount: MountContext): Gcp {
    return new Gcp(mount, this.connect);
  }

  /** Another leader may have deleted the accounts, or replaced their keys, since. */
  start(gcp: Gcp): void {
    gcp.reserved.clear();
    gcp.keyExpiries.checks.clear();
  }

  stop(gcp: Gcp): void {
    gcp.close();
  }

  deleteAccounts(gcp: Gcp, signal: AbortSignal): Promise<void> {
    return deleteAllAccounts(gcp, RETAINED, signal);
  }

  /** Names what a forced removal leaves. */
  async cleanUp(gcp: Gcp): Promise<void> {
    const { view, log } = gcp.mount;
    for (const id of await cleanupItems.list(view)) {
      const { type, name, error: reason } = (await cleanupItems.get(view, id)) ?? {};
      log.warn('a disabled mount leaves a cleanup unfinished', { type, name, reason });
    }
    for (const { email, tokenKey } of await storedAccounts(view, RETAINED))
      log.warn('a disabled mount leaves a service account with its roles', { email, name: tokenKey?.name });
  }

  async periodic(gcp: Gcp, signal: AbortSignal): Promise<void> {
    await keyReplacement.checkKeys(gcp, signal);
    await forgetOldDeletions(gcp.mount);
    await gcp.servers.copies.sweep();
  }
}
