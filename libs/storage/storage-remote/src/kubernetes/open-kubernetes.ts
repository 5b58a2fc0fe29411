import type { Clock, Log } from '@coffer/kernel';
import { withLockTimeout } from '../node/lock-timeout.ts';
import type { LockStore, RemoteStore } from '../remote-store.ts';
import { KubernetesClient } from './kubernetes-client.ts';
import type { KubernetesConnection } from './kubernetes-client.ts';
import { KubernetesLock } from './kubernetes-lock.ts';
import { KubernetesStore } from './kubernetes-store.ts';
import { namesOf } from './object-names.ts';

export type { KubernetesConnection } from './kubernetes-client.ts';

/** `storage "kubernetes"`. */
export interface KubernetesSettings extends KubernetesConnection {
  /** What names the objects of this storage; any text. */
  readonly path: string;
}

/** A store in Secrets of a namespace; nothing happens before `open`. */
export function kubernetesStore(settings: KubernetesSettings, clock: Clock, log: Log): RemoteStore {
  return new KubernetesStore(new KubernetesClient(settings, clock, log), namesOf(settings.path), log);
}

/** A lock in a Lease, with connections of its own: signs of life do not queue behind data. */
export function kubernetesLock(settings: KubernetesSettings, clock: Clock, log: Log, leaseMs?: number): LockStore {
  return new KubernetesLock(
    new KubernetesClient(withLockTimeout(settings, leaseMs), clock, log),
    namesOf(settings.path),
  );
}
