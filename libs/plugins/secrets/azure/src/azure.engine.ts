import type { Connect } from '@coffer/cloud-client';
import type { Environment } from '@coffer/cloud-client/azure-access';
import { httpClient } from '@coffer/http-client';
import {
  addingSecret,
  renewingSecret,
  rootRotation,
  rotateRootPath,
  scheduleRenewal,
  switchingSecret,
} from '@coffer/schedule/azure';
import { DEFAULT_CONNECTION } from '@coffer/sdk';
import type { EngineType, IntentType, MountContext, TaskType } from '@coffer/sdk';
import { SecretsEngine } from '@coffer/sdk-nest';
import { externalAccounts } from './account-uses.ts';
import { Azure } from './azure.ts';
import { configPath } from './config.path.ts';
import { clientSecret, credsPath } from './creds.path.ts';
import { importRolePath, importRootPath } from './import.path.ts';
import { deleteApplications, needsFormerConfig, ownsAccount } from './persisted-applications.ts';
import { records } from './record-kinds.ts';
import { pendingRemoval } from './removal.ts';
import { roles } from './role.ts';
import { rolePath, rolesPath } from './roles.path.ts';

/** Issues leased credentials for Microsoft Entra ID. */
@SecretsEngine()
export class AzureEngine implements EngineType<Azure> {
  readonly help = {
    synopsis: 'Generates Azure service principals, and client secrets of existing applications.',
    description: 'config holds the Azure credentials, roles/<name> defines what is issued, and creds/<name> issues it.',
  };
  readonly roles = [{ records: roles, folder: 'roles/', usedBy: /^creds\//, ownsAccount }];
  readonly externalAccounts = externalAccounts;
  readonly records = records;
  readonly paths: EngineType<Azure>['paths'] = [
    configPath,
    rotateRootPath,
    rolesPath,
    rolePath,
    credsPath,
    importRolePath,
    importRootPath,
  ];
  readonly secretTypes = [clientSecret];
  readonly intentTypes: readonly IntentType<Azure>[] = [pendingRemoval, addingSecret];
  readonly taskTypes: readonly TaskType<Azure>[] = [switchingSecret, rootRotation, renewingSecret];
  protected readonly connect: Connect = httpClient;
  protected readonly environment: Environment = process.env;

  create(mount: MountContext): Azure {
    return new Azure(mount, this.connect, this.environment);
  }

  start(azure: Azure): Promise<void> {
    return azure.absences.load();
  }

  deleteAccounts(azure: Azure, signal: AbortSignal): Promise<void> {
    return deleteApplications(azure, signal);
  }

  async periodic(azure: Azure): Promise<void> {
    await scheduleRenewal(azure);
    await azure.absences.sweep();
    const hasCopies = (await azure.servers.copies.list(DEFAULT_CONNECTION)).length > 0;
    if (hasCopies && !(await needsFormerConfig(azure))) await azure.servers.copies.sweep();
  }

  stop(azure: Azure): void {
    azure.close();
  }
}
