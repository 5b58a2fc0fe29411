import { AUDIT_COVERAGE_RECORD } from '@coffer/core-api';
import { workForCore } from '@coffer/core-engine-host';
import { changedBelow, encodeJson, parseFrozen } from '@coffer/core-records';
import type { PartContext } from '@coffer/core-api';
import { SerialQueue } from '@coffer/kernel';
import type { ParsingBackend } from '@coffer/storage';
import type { OpenDevice } from '../open-device.ts';
import { withNode } from './coverage-changes.ts';
import type { NodeChains } from './coverage-changes.ts';
import { readCoverage } from './coverage-store.ts';
import type { CoverageStore, CoverageStoreDeps } from './coverage-store.ts';

export interface ChainRegistrationDeps
  extends CoverageStoreDeps, Pick<PartContext, 'activeNode' | 'apiAddress' | 'isActive' | 'log'> {
  readonly backend: ParsingBackend;
}

const KIND = 'audit-chains';
/** How long requests wait for the registration of a new chain. Without a leader, a node must still respond. */
const WAIT_MS_MAX = 2000;

/** Whether a change of these keys may be one of the coverage record, the devices, the data format or the sites. */
export const concernCoverage = (keys: readonly string[]): boolean =>
  keys.includes(AUDIT_COVERAGE_RECORD) || changedBelow(keys, 'core/cluster/').length > 0;

/** Has this node's chains entered in the coverage record, so that its log cannot go missing unnoticed. */
export class ChainRegistration {
  readonly #deps: ChainRegistrationDeps;
  readonly #store: CoverageStore;
  readonly #devices: () => readonly OpenDevice[];
  #sinceMs: number;
  readonly #turns = new SerialQueue();
  readonly #stopped = new AbortController();
  #queued: Promise<void> | undefined;
  #pending: Promise<void> | undefined;
  #isFailing = false;

  constructor(deps: ChainRegistrationDeps, store: CoverageStore, devices: () => readonly OpenDevice[]) {
    this.#deps = deps;
    this.#store = store;
    this.#devices = devices;
    this.#sinceMs = deps.clock.nowMs();
  }

  start(): void {
    // A member of this cluster wrote it: mutual TLS vouches for the form.
    this.#deps.activeNode.serve(KIND, (message) => this.#store.register(parseFrozen(message) as NodeChains));
  }

  stop(): void {
    this.#stopped.abort();
  }

  /** The next `sync` records the end of the chains that this node no longer writes. */
  endFormerChains(): void {
    this.#sinceMs = this.#deps.clock.nowMs();
  }

  /** What a request has to wait for before it is served, if anything. Never rejects. */
  get pending(): Promise<void> | undefined {
    return this.#pending;
  }

  /** As `sync`, with a time limit. Requests wait meanwhile. */
  update(): Promise<void> {
    const pending = new Promise<void>((resolve) => {
      const done = (): void => {
        cancel();
        if (this.#pending === pending) this.#pending = undefined;
        resolve();
      };
      const cancel = this.#deps.clock.after(WAIT_MS_MAX, done);
      void this.sync().then(done);
    });
    return (this.#pending = pending);
  }

  /** Makes the record and this node agree. Never rejects: a failure is logged, and the next call tries again. */
  sync(): Promise<void> {
    const attempt = async (): Promise<void> => {
      this.#queued = undefined;
      try {
        await this.#sync();
        this.#isFailing = false;
      } catch (error) {
        if (!this.#isFailing && !this.#stopped.signal.aborted)
          this.#deps.log.info('the audit coverage record could not be updated yet; retrying', { error });
        this.#isFailing = true;
      }
    };
    return (this.#queued ??= workForCore(() => this.#turns.take(attempt)));
  }

  async #sync(): Promise<void> {
    const { backend, sites, otherNodes, activeNode, apiAddress, isActive } = this.#deps;
    if (this.#stopped.signal.aborted || this.#devices().length === 0) return;
    const coverage = await (isActive() ? this.#store.update() : readCoverage(backend));
    if (!coverage) return;
    // As after a demotion: later entries would lie outside of the recorded period.
    for (const device of this.#devices())
      if (coverage.chains.some(({ id, endMs }) => id === device.chain?.id && endMs !== undefined))
        void device.endChain();
    const site = sites.own();
    // A DR secondary cannot write the record.
    if (coverage.site.id !== site.id) return;
    const chains = this.#devices().flatMap(({ chain, record }) =>
      chain ? [{ id: chain.id, device: record.path, startMs: chain.startMs }] : [],
    );
    const node: NodeChains = { site, nodeId: otherNodes.nodeId, address: apiAddress, sinceMs: this.#sinceMs, chains };
    if (withNode(coverage, node) !== coverage) await activeNode.ask(KIND, this.#stopped.signal, encodeJson(node));
  }
}
