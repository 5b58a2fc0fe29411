import type { SecretStore, StoreAccess, SyncDestinationType } from '@coffer/sdk';
import { SyncDestination } from '@coffer/sdk-nest';
import type { GoogleDestination } from '@coffer/secret-store';
import { checkSize, checkedName } from '@coffer/secret-store/client';
import { googleStore } from './google-store.ts';

@SyncDestination()
export class GoogleSync implements SyncDestinationType<GoogleDestination> {
  normalizeName(name: string): string {
    return checkedName(name.replaceAll(/[^\w-]/gu, '-'), 255);
  }

  checkValue(value: string): void {
    checkSize(value, 1, 65_536);
  }

  connect(settings: GoogleDestination, access: StoreAccess): SecretStore {
    return googleStore(settings, access);
  }
}
