import type { SecretStore, StoreAccess, SyncDestinationType } from '@coffer/sdk';
import { SyncDestination } from '@coffer/sdk-nest';
import type { AzureDestination } from '@coffer/secret-store';
import { checkSize, checkedName } from '@coffer/secret-store/client';
import { azureStore } from './azure-store.ts';

@SyncDestination()
export class AzureSync implements SyncDestinationType<AzureDestination> {
  normalizeName(name: string): string {
    return checkedName(name.replaceAll(/[^A-Za-z\d-]/gu, '-').toLowerCase(), 127);
  }

  checkValue(value: string): void {
    checkSize(value, 0, 25 * 1024);
  }

  connect(settings: AzureDestination, access: StoreAccess): SecretStore {
    return azureStore(settings, access);
  }
}
