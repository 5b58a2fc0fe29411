import type { Clock, Log } from '@coffer/kernel';
import { withLockTimeout } from '../node/lock-timeout.ts';
import { RecordLock } from '../records/record-lock.ts';
import { RecordStore } from '../records/record-store.ts';
import type { LockStore, RemoteStore } from '../remote-store.ts';
import { ConsulClient } from './consul-client.ts';
import type { ConsulConnection } from './consul-client.ts';
import { ConsulRecords } from './consul-records.ts';

export type { ConsulConnection } from './consul-client.ts';

/** `storage "consul"`. */
export interface ConsulSettings extends ConsulConnection {
  /** What all keys begin with; ends with `/`. */
  readonly path: string;
}

/** A store in Consul; nothing happens before `open`. */
export function consulStore(settings: ConsulSettings, clock: Clock, log: Log): RemoteStore {
  return new RecordStore(new ConsulRecords(new ConsulClient(settings, clock, log), settings.path), clock, log);
}

/** A lock in Consul, with connections of its own: signs of life do not queue behind data. */
export function consulLock(settings: ConsulSettings, clock: Clock, log: Log, leaseMs?: number): LockStore {
  const client = new ConsulClient(withLockTimeout(settings, leaseMs), clock, log);
  return new RecordLock(new ConsulRecords(client, settings.path), log);
}
