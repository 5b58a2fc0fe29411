import { workForCore } from '@coffer/core-engine-host';
import type { ClusterPause, ExternalEffects } from '@coffer/core-api';
import { AssertionFailure, LogGate, sleep } from '@coffer/kernel';
import { enabledSite } from '@coffer/replication';
import type { Records, ReplicationConfig, Site } from '@coffer/replication';
import { mountOfKey } from '@coffer/rollback';
import { RequestError, recordKindOf } from '@coffer/sdk';
import type { WriteEffect } from '@coffer/sdk';
import type { WriteOp } from '@coffer/storage';
import { KeyMarkers } from './key-markers.ts';
import type { ReplicationDeps } from './replication-deps.ts';

/** A standby waits so much longer than the active node, which has to tell it. In milliseconds. */
const STANDBY_SLACK_MS = 1000;
const RELEASE_RETRY_MS = 100;

const UNCONFIRMED =
  'no DR secondary has confirmed this change, or a key that it depends on: a disaster now may lose it';

/** Makes writes that cannot be repeated wait for a secondary, by the `wait` and `strict` settings. */
export class WriteWaits implements ExternalEffects {
  readonly markers: KeyMarkers;
  readonly #deps: ReplicationDeps;
  readonly #records: () => Records;
  readonly #leader: () => Site | undefined;
  readonly #gate: LogGate;
  #isReleasing = false;
  /** The Raft index of the last write that waited in vain. */
  #overdueIndex: number | undefined;

  constructor(deps: ReplicationDeps, records: () => Records, leader: () => Site | undefined) {
    this.markers = new KeyMarkers(deps);
    this.#deps = deps;
    this.#records = records;
    this.#leader = leader;
    this.#gate = new LogGate(deps.clock);
  }

  hasPause(reason: ClusterPause): boolean {
    const { site, isHeld, awaitsTakeover } = this.#records();
    if (reason === 'restore-hold') return isHeld === true;
    if (reason === 'takeover-pending') return awaitsTakeover === true;
    if (site?.mode === 'disabled') return reason === 'dr-drill' && site.isDrill === true;
    return reason === 'primary-unconfirmed' && site?.pausedUntilMs !== undefined;
  }

  /** Undefined while nothing waits: by the settings, or since no secondary has a copy and `strict` is off. */
  #config(): ReplicationConfig | undefined {
    const records = this.#records();
    const config = records.set?.config;
    const site = enabledSite(records);
    const isExpected =
      site?.followers.some(({ isStreaming }) => isStreaming) || (site?.mode === 'primary' && config?.strict);
    return isExpected && config?.wait !== 'none' ? config : undefined;
  }

  admit(): void {
    if (!this.#config()?.strict || this.#leader()?.shipper.acknowledgements.mayCome !== false) return;
    const text = 'replication is strict and no DR secondary is connected, so the change was not made';
    throw new RequestError('unavailable', text, { retryAfterSeconds: 1 });
  }

  async confirm(): Promise<void> {
    const config = this.#config();
    if (config) await this.#confirmAll(config);
  }

  async probeSecondary(write: () => Promise<void>): Promise<boolean> {
    const config = this.#config();
    if (!config) return true;
    const acknowledgements = this.#leader()?.shipper.acknowledgements;
    if (!acknowledgements?.mayCome) return false;
    await write();
    return acknowledgements.confirm(this.#deps.raft.appliedIndex(), config.waitTimeoutMs);
  }

  /** See `ReplicationGate.admit`. A withdrawal is never rejected: containing a leak must not depend on the link. */
  admitRequest(effect: WriteEffect | undefined): void {
    if (effect === 'irreversible' || (effect === 'ordinary' && this.#config()?.wait === 'all')) this.admit();
  }

  /** See `ReplicationGate.confirm`. */
  confirmRequest(effect: WriteEffect | undefined, mountUuid: string): Promise<string | undefined> | undefined {
    const config = this.#config();
    if (!config) return undefined;
    const markers = this.markers.of(mountUuid);
    if (effect === 'withdrawal' && markers.length === 0 && this.#skipsWithdrawals(config)) {
      this.#noteUnconfirmed();
      return Promise.resolve(UNCONFIRMED);
    }
    const waits = effect === 'ordinary' ? config.wait === 'all' : effect !== undefined && effect !== 'site';
    if (waits) return this.#confirmAll(config);
    if (markers.length === 0) return undefined;
    const index = Math.max(...markers.map((marker) => marker.index));
    const confirmed =
      this.#leader()?.shipper.acknowledgements.confirm(index, config.waitTimeoutMs) ??
      this.markers.released(markers, config.waitTimeoutMs + STANDBY_SLACK_MS);
    return confirmed.then((isConfirmed) => verdict(isConfirmed, config));
  }

  /** Otherwise a secondary that lags would cost each configuration write the whole timeout. */
  #skipsWithdrawals({ strict, wait }: ReplicationConfig): boolean {
    if (strict || wait === 'all' || this.#overdueIndex === undefined) return false;
    if (this.#leader()?.shipper.acknowledgements.covers(this.#overdueIndex)) this.#overdueIndex = undefined;
    return this.#overdueIndex !== undefined;
  }

  async #confirmAll(config: ReplicationConfig): Promise<string | undefined> {
    const index = this.#deps.raft.appliedIndex();
    const isConfirmed = (await this.#leader()?.shipper.acknowledgements.confirm(index, config.waitTimeoutMs)) === true;
    this.#overdueIndex = isConfirmed ? undefined : index;
    if (!isConfirmed) this.#noteUnconfirmed();
    return verdict(isConfirmed, config);
  }

  #noteUnconfirmed(): void {
    const { meter, log } = this.#deps;
    meter.count('replication.dr.unconfirmed_writes');
    if (this.#gate.opens('unconfirmed')) log.warn('no DR secondary confirmed a write that cannot be repeated');
  }

  /** A marker for each mount whose key material a batch writes. @throws RequestError in strict mode */
  markerOps(ops: readonly WriteOp[]): readonly WriteOp[] {
    if (!this.#config()) return [];
    const mounts = this.#deps.services()?.mounts;
    const uuids = new Set<string>();
    for (const { kind, key } of ops) {
      const place = kind === 'put' ? mountOfKey(key) : undefined;
      const kinds = place && mounts?.live(place.uuid)?.type.records;
      if (kinds && recordKindOf(kinds, place.within)?.kind.isKeyMaterial) uuids.add(place.uuid);
    }
    if (uuids.size > 0) this.admit();
    return [...uuids].map((uuid) => this.markers.newOp(uuid));
  }

  /** On the active node: deletes markers as secondaries confirm their writes, until there are none. */
  release(): void {
    if (this.#isReleasing) return;
    this.#isReleasing = true;
    workForCore(() => void this.#releaseAll());
  }

  async #releaseAll(): Promise<void> {
    const { clock, log } = this.#deps;
    for (let site = this.#releasing(); site; site = this.#releasing()) {
      try {
        if (await this.#releaseSome(site)) continue;
      } catch (error) {
        if (error instanceof AssertionFailure) throw error;
        log.debug('failed to release the responses that wait for a key; retrying', { error });
      }
      await sleep(clock, RELEASE_RETRY_MS);
    }
    this.#isReleasing = false;
  }

  /** A fenced site releases nothing: its keys are lost writes. */
  #releasing(): Site | undefined {
    const site = enabledSite(this.#records());
    const ships = site?.mode === 'primary' || site?.formerPrimary === 'demoted';
    return ships && this.markers.all.length > 0 ? this.#leader() : undefined;
  }

  async #releaseSome({ shipper: { acknowledgements }, context: { store } }: Site): Promise<boolean> {
    const { raft, clock } = this.#deps;
    const [first] = this.markers.all;
    const before = this.#config();
    if (first && before) await acknowledgements.confirm(first.index, before.waitTimeoutMs);
    const config = this.#config();
    const isGivenUp = (sinceMs: number): boolean =>
      config?.strict === false && (!acknowledgements.mayCome || clock.monotonicMs() - sinceMs >= config.waitTimeoutMs);
    const done = this.markers.all.filter(
      ({ index, sinceMs }) => !config || acknowledgements.covers(index) || isGivenUp(sinceMs),
    );
    if (done.length === 0 || !this.#releasing()) return false;
    await raft.write({ epoch: store.epoch, ops: done.map(({ key }) => ({ kind: 'delete', key })) });
    for (const { index } of done) if (config && !acknowledgements.covers(index)) this.#noteUnconfirmed();
    return true;
  }
}

/** @returns a warning @throws RequestError instead, in strict mode */
function verdict(isConfirmed: boolean, { strict }: ReplicationConfig): string | undefined {
  if (isConfirmed) return undefined;
  if (strict) throw new RequestError('in-doubt', `the outcome of the request is unknown: ${UNCONFIRMED}`);
  return UNCONFIRMED;
}
