import type { SecretStore, StoreAccess, SyncDestinationType } from '@coffer/sdk';
import { SyncDestination } from '@coffer/sdk-nest';
import type { AwsDestination } from '@coffer/secret-store';
import { checkSize, checkedName } from '@coffer/secret-store/client';
import { awsStore } from './aws-store.ts';

@SyncDestination()
export class AwsSync implements SyncDestinationType<AwsDestination> {
  normalizeName(name: string): string {
    return checkedName(name.replaceAll(/[^\w/+=.@-]/gu, '_'), 512);
  }

  checkValue(value: string): void {
    checkSize(value, 1, 65_536);
  }

  connect(settings: AwsDestination, access: StoreAccess): SecretStore {
    return awsStore(settings, access);
  }
}
