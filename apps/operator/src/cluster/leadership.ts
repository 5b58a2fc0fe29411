import { CoordinationV1Api, V1MicroTime } from '@kubernetes/client-node';
import type { V1Lease } from '@kubernetes/client-node';
import { sleep } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { endedBy, explainedFailure, refusalCode } from '@coffer/kubernetes-api/cluster-access';
import type { Cluster, Place } from './cluster.ts';

/** Others take over after so long without a renewal. */
const LEASE_SECONDS = 15;
/** The holder gives up before, even where it learns of it after a pause and two questions: 6 + 2 + 2 * 2 seconds. */
const RENEWED_WITHIN_MS = 6000;
const PAUSE_MS = 2000;
const ASK_MS_MAX = 2000;

/** One of several operators leads: who holds a Lease. */
export class Leadership {
  readonly #cluster: Cluster;
  readonly #place: Place;
  readonly #identity: string;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #end = new AbortController();
  /** How the lease was when it was last seen to change, and when: clocks of others do not count. */
  #seen = { state: '', atMs: 0 };
  /** When the last renewal was asked for: others count from when it came about, which was later. */
  #renewedMs = 0;

  /** @param identity of this process, and no other */
  constructor(cluster: Cluster, place: Place, identity: string, clock: Clock, log: Log) {
    this.#cluster = cluster;
    this.#place = place;
    this.#identity = identity;
    this.#clock = clock;
    this.#log = log;
  }

  /** Waits until this process leads. Rejects where it was released meanwhile. */
  async win(): Promise<void> {
    while (!(await this.#holds())) await sleep(this.#clock, PAUSE_MS, this.#end.signal);
    this.#log.info('acquired leadership', { ...this.#place, identity: this.#identity });
  }

  /** Renews it. Rejects when it cannot be held any longer: then this process has to end. */
  async keep(): Promise<void> {
    while (!this.#end.signal.aborted) {
      await sleep(this.#clock, PAUSE_MS, this.#end.signal).catch(() => undefined);
      if (this.#end.signal.aborted) return;
      const isHeld = await this.#holds();
      if (!isHeld && this.#clock.monotonicMs() - this.#renewedMs > RENEWED_WITHIN_MS)
        throw new Error('lost leadership');
    }
  }

  /** Lets another one lead at once. */
  async release(): Promise<void> {
    this.#end.abort(new Error('the operator is shutting down'));
    try {
      const lease = await this.#read();
      if (lease?.spec?.holderIdentity !== this.#identity) return;
      await this.#write({ ...lease, spec: { ...lease.spec, holderIdentity: '' } });
    } catch (error) {
      this.#log.warn('failed to release the leader election lease', { error: this.#explained(error) });
    }
  }

  /** Takes the lease, or renews it. @returns false where another holds it, or the API server does not answer */
  async #holds(): Promise<boolean> {
    try {
      const lease = await this.#read();
      const holder = lease?.spec?.holderIdentity ?? '';
      if (lease && holder !== '' && holder !== this.#identity && !this.#isOver(lease)) return false;
      const askedMs = this.#clock.monotonicMs();
      await this.#write(this.#renewed(lease, holder));
      this.#renewedMs = askedMs;
      return true;
    } catch (error) {
      // Another one was faster.
      if (refusalCode(error) !== 409)
        this.#log.warn('failed to acquire or renew the leader election lease', { error: this.#explained(error) });
      return false;
    }
  }

  #isOver({ spec, metadata }: V1Lease): boolean {
    const state = metadata?.resourceVersion ?? '';
    const nowMs = this.#clock.monotonicMs();
    if (state !== this.#seen.state) this.#seen = { state, atMs: nowMs };
    return nowMs - this.#seen.atMs > (spec?.leaseDurationSeconds ?? LEASE_SECONDS) * 1000;
  }

  #renewed(lease: V1Lease | undefined, holder: string): V1Lease {
    const now = new V1MicroTime(this.#clock.nowMs());
    const isOwn = holder === this.#identity;
    const { namespace, name } = this.#place;
    return {
      metadata: lease?.metadata ?? { namespace, name },
      spec: {
        ...lease?.spec,
        holderIdentity: this.#identity,
        leaseDurationSeconds: LEASE_SECONDS,
        renewTime: now,
        ...(isOwn ? {} : { acquireTime: now, leaseTransitions: (lease?.spec?.leaseTransitions ?? 0) + 1 }),
      },
    };
  }

  async #read(): Promise<V1Lease | undefined> {
    try {
      return await this.#api.readNamespacedLease(this.#place, OPTIONS);
    } catch (error) {
      if (refusalCode(error) === 404) return undefined;
      throw error;
    }
  }

  /** Fails with 409 where it has changed since it was read. */
  async #write(body: V1Lease): Promise<void> {
    const { namespace, name } = this.#place;
    if (body.metadata?.resourceVersion) await this.#api.replaceNamespacedLease({ namespace, name, body }, OPTIONS);
    else await this.#api.createNamespacedLease({ namespace, body }, OPTIONS);
  }

  get #api(): CoordinationV1Api {
    return this.#cluster.config.makeApiClient(CoordinationV1Api);
  }

  #explained = (error: unknown): Error => explainedFailure(error, this.#cluster.config);
}

const OPTIONS = endedBy(() => AbortSignal.timeout(ASK_MS_MAX));
