import type { Clock, Log } from '@coffer/kernel';
import { withLockTimeout } from '../node/lock-timeout.ts';
import type { LockStore, RemoteStore } from '../remote-store.ts';
import { EtcdClient } from './etcd-client.ts';
import type { EtcdConnection } from './etcd-client.ts';
import { EtcdLock } from './etcd-lock.ts';
import { EtcdStore } from './etcd-store.ts';

/** `storage "etcd"`. */
export interface EtcdSettings extends EtcdConnection {
  /** What all keys begin with; ends with `/`. */
  readonly path: string;
}

/** A store in an etcd cluster; nothing happens before `open`. */
export function etcdStore(settings: EtcdSettings, clock: Clock, log: Log): RemoteStore {
  return new EtcdStore(new EtcdClient(settings, clock, log), clock, log, settings.path);
}

/** A lock in an etcd cluster, with connections of its own: signs of life do not queue behind data. */
export function etcdLock(settings: EtcdSettings, clock: Clock, log: Log, leaseMs?: number): LockStore {
  // With several addresses, there has to be time to ask another one.
  const attempts = Math.min(settings.addresses.length, 2);
  const client = new EtcdClient(withLockTimeout(settings, leaseMs, attempts), clock, log, settings.requestMsMax);
  return new EtcdLock(client, settings.path);
}
