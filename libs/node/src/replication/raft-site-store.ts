import { DERIVATION_KEY, RESTORED_KEY } from '@coffer/barrier';
import type { StateRecord } from '@coffer/cluster';
import { encodeJson } from '@coffer/core-records';
import { POSITION_KEY, ReplicationError, SET_KEY, SITE_KEY, enabledSite } from '@coffer/replication';
import type { Addresses, Capacity, Change, Records, SharedKeys, SiteStore, StagedCopy } from '@coffer/replication';
import { buildReport, encodeReport } from '@coffer/rollback';
import { RequestError } from '@coffer/sdk';
import type { WriteOp } from '@coffer/storage';
import { promotionMark } from '../snapshots/restoring.ts';
import { decryptRecords, requireIntact } from '../integrity/decrypt-records.ts';
import { decryptState } from '../integrity/decrypt-state.ts';
import { recordsOf } from '../snapshots/state-layouts.ts';
import { MIN_FORMAT } from '../version.ts';
import { lacksSpace } from './lacks-space.ts';
import type { ReplicationDeps } from './replication-deps.ts';
import type { ReplicationFolder } from './replication-folder.ts';
import type { SiteKeys } from './site-keys.ts';

/** What outlives a term. */
export interface StoreHost {
  readonly deps: ReplicationDeps;
  readonly keys: SiteKeys;
  readonly folder: ReplicationFolder;
  readonly records: () => Records;
  readonly allowWrites: (isAllowed: boolean) => void;
  /** Whether another state is being staged: what is written to the present one would be lost. */
  readonly isReplacing: () => boolean;
  readonly whileReplacing: (work: () => Promise<void>) => Promise<void>;
}

/** A site's storage on a Raft leader: see `SiteStore`. */
export class RaftSiteStore implements SiteStore {
  readonly epoch: number;
  readonly clusterId: string;
  readonly nodeId: string;
  readonly log: SiteStore['log'];
  readonly records: () => Records;
  readonly allowWrites: (isAllowed: boolean) => void;
  readonly #host: StoreHost;
  readonly #deps: ReplicationDeps;

  constructor(host: StoreHost, epoch: number) {
    const { raft } = host.deps;
    this.#host = host;
    this.#deps = host.deps;
    this.epoch = epoch;
    this.clusterId = raft.clusterId() ?? '';
    this.nodeId = raft.self.nodeId;
    this.log = raft.committed;
    this.records = host.records;
    this.allowWrites = host.allowWrites;
  }

  appliedIndex(): number {
    return this.#deps.raft.appliedIndex();
  }

  async readBarrier(): Promise<void> {
    await this.#deps.raft.readBarrier();
  }

  onApplied(listener: () => void): () => void {
    return this.#deps.barrier.subscribe(listener);
  }

  async commit({ site, set, position, ops = [], rotatesKey, isLossless = false }: Change): Promise<number> {
    if (this.#host.isReplacing())
      throw new ReplicationError('unreachable', 'a snapshot is being installed: try again when that is done');
    if (position && ops.length > 0 && lacksSpace(this.#deps.raft))
      throw new ReplicationError('unreachable', 'the disk is nearly full: replication resumes when there is space');
    const { barrier } = this.#deps;
    const all = [...ops];
    if (site) all.push(barrier.ownOp(SITE_KEY, encodeJson(site)));
    if (set !== undefined) all.push(set ? barrier.ownOp(SET_KEY, encodeJson(set)) : { kind: 'delete', key: SET_KEY });
    if (position) all.push({ kind: 'put', key: POSITION_KEY, value: encodeJson(position) });
    if (position === null) all.push({ kind: 'delete', key: POSITION_KEY });
    if (rotatesKey) all.push({ kind: 'put', key: RESTORED_KEY, value: promotionMark(isLossless) });
    return this.#write(all);
  }

  async #write(ops: readonly WriteOp[]): Promise<number> {
    const { index } = await this.#deps.raft.write({ ops, epoch: this.epoch });
    return index;
  }

  snapshot(): ReturnType<SiteStore['snapshot']> {
    return this.#deps.raft.snapshot();
  }

  async stage(pages: AsyncIterable<readonly StateRecord[]>): Promise<StagedCopy> {
    const { raft, meter, log } = this.#deps;
    const download = await this.#host.folder.download(pages);
    const install: StagedCopy['install'] = async (keys, records, signal) => {
      await this.#importWrapKeys(keys);
      await this.#host.whileReplacing(async () => {
        // Behind all writes that were under way.
        await this.#write([]);
        const { site, position, lostWrites } = records();
        const more = new Map([[SITE_KEY, encodeJson(site)], ...(lostWrites ?? [])]);
        const kept = await this.#host.keys.ownRecords(raft, keys, more);
        kept.push([POSITION_KEY, encodeJson(position)]);
        await raft.restore(() => download.contents(signal), [DERIVATION_KEY, SET_KEY], kept);
      });
      meter.count('replication.dr.snapshots');
    };
    const reportLostWrites: StagedCopy['reportLostWrites'] = async (keys, fork, saved, signal) => {
      await this.#importWrapKeys(keys);
      const report = await this.#host.keys.withKeyring(keys, (keyring) =>
        buildReport(this.#deps, { contents: download.contents(signal), keyring }, fork, saved),
      );
      const certificate = enabledSite(this.records())?.identity.certificate;
      return encodeReport({ ...report, certificate }, Math.floor(this.#deps.entryBytesMax / 2));
    };
    const verify: StagedCopy['verify'] = async (keys, signal) => {
      const report = await this.#host.keys.withKeyring(keys, (keyring) =>
        decryptRecords(recordsOf(download.contents(signal), {}), keyring),
      );
      requireIntact(report, "the primary's snapshot", log);
    };
    return { verify, install, reportLostWrites, discard: () => download.remove() };
  }

  async verify(signal: AbortSignal): Promise<void> {
    const { raft, barrier, log } = this.#deps;
    await raft.scrub();
    requireIntact(await decryptState(raft, barrier, () => signal.throwIfAborted()), 'this site', log);
  }

  async backUp(): Promise<string> {
    const archive = await this.#deps.snapshots()?.save();
    if (!archive) throw new RequestError('sealed');
    try {
      return await this.#host.folder.keep(archive);
    } finally {
      // An archive that was not read to its end holds the state open.
      await archive[Symbol.asyncIterator]().return?.();
    }
  }

  keyVersion(): string {
    return this.#host.keys.version();
  }

  exportKeys(): Promise<SharedKeys> {
    return this.#host.keys.export();
  }

  async importKeys(keys: SharedKeys): Promise<boolean> {
    await this.#importWrapKeys(keys);
    return this.#host.keys.importKeyring(keys);
  }

  async #importWrapKeys(keys: SharedKeys): Promise<void> {
    const ops = await this.#host.keys.wrapKeyOps(keys);
    if (ops.length > 0) await this.#write(ops);
  }

  capacity(): Capacity {
    const { formats, entryBytesMax } = this.#deps;
    return { format: formats().supported, holdsFormat: formats().holders.length > 0, entryBytesMax };
  }

  format(): number {
    return Math.max(this.#deps.formats().lastRead, MIN_FORMAT);
  }

  addresses(): Addresses {
    const { raft } = this.#deps;
    const others = raft.peers().filter(({ nodeId }) => nodeId !== this.nodeId);
    const clusterAddresses = [raft.self.clusterAddress, ...others.map(({ address }) => `https://${address}`)];
    return { clusterAddresses, apiAddress: raft.self.apiAddress };
  }
}
