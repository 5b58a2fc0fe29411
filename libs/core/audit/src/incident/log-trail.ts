import { isWithin } from '@coffer/core-api';
import type { AuditDeviceRecord, NamespaceTree } from '@coffer/core-api';
import type { Clock } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { Callers } from '../search/callers.ts';
import type { Outcome } from '../search/log-entry.ts';
import { WORK_MS } from '../search/node-scans.ts';
import type { NodeScans } from '../search/node-scans.ts';
import type { LogPlace, Scan } from '../search/scan-logs.work.ts';
import type { TracedRequest } from '../search/traced-request.ts';

export interface LogTrailDeps {
  readonly scans: Pick<NodeScans, 'scanAll'>;
  readonly namespaces: Pick<NamespaceTree, 'byId'>;
  readonly clock: Clock;
}

/** Which audit entries count. Times in milliseconds since 1970. */
export interface Scope {
  readonly device: AuditDeviceRecord;
  /** With the namespaces below it. */
  readonly namespace: NamespaceRef;
  readonly sinceMs: number | undefined;
  readonly untilMs: number | undefined;
  readonly signal: AbortSignal;
}

export interface FoundRequest extends TracedRequest {
  readonly nodeId: string;
  readonly timeMs: number;
  readonly outcome: Outcome;
}

/** How much of one node's log was searched. */
export interface NodeCoverage {
  /** False if it failed to respond at any point. */
  responded: boolean;
  /** Absent where it has no log. */
  fromMs?: number | undefined;
  toMs?: number;
  /** Its log has entries before `fromMs`. */
  skipsEntries?: boolean;
  /** Entries that the device missed, lines that are damaged, and files that could not be read. */
  missed: number;
  damaged: number;
  unread: number;
}

const PAGE = 5000;

/** Finds all requests of some callers in the audit logs of all nodes, each once, and notes what the logs cover. */
export class LogTrail {
  /** By node ID. */
  readonly coverage = new Map<string, NodeCoverage>();
  readonly #deps: LogTrailDeps;
  readonly #scope: Scope;
  /** A token is searched under several keys, and nodes on one machine may share a file. */
  readonly #seen = new Set<string>();

  constructor(deps: LogTrailDeps, scope: Scope) {
    this.#deps = deps;
    this.#scope = scope;
  }

  /**
   * @param fromMs nothing earlier can be of these callers
   * @param deadlineMs on the monotonic clock
   * @returns false if the deadline came first
   */
  async search(
    callers: Callers,
    fromMs: number,
    deadlineMs: number,
    visit: (request: FoundRequest) => void,
  ): Promise<boolean> {
    const { scans, clock } = this.#deps;
    const { device, namespace, sinceMs = 0, untilMs, signal } = this.#scope;
    const period = { sinceMs: Math.max(sinceMs, fromMs), ...(untilMs === undefined ? {} : { untilMs }) };
    const filter = { type: 'response', namespacePath: namespace.path, callers, ...period } as const;
    const toMs = Math.min(clock.nowMs(), untilMs ?? Infinity);
    // A silent node is not waited for again.
    const places = new Map<string, LogPlace | null>();
    for (const [nodeId, { responded }] of this.coverage) if (!responded) places.set(nodeId, null);
    const faults = new Map<string, Pick<Scan, 'missed' | 'damaged'>>();
    for (;;) {
      signal.throwIfAborted();
      const page = await scans.scanAll(
        { device: device.path, untilMs: toMs, nodes: Object.fromEntries(places) },
        (from) => ({ device: device.path, order: { filter, ...(from && { from }), limit: PAGE, workMs: WORK_MS } }),
      );
      for (const nodeId of page.silent) {
        this.#coverageOf(nodeId).responded = false;
        places.set(nodeId, null);
      }
      const isLate = clock.monotonicMs() >= deadlineMs;
      for (const { nodeId, scan } of page.scans) {
        places.set(nodeId, scan.next ?? null);
        const { missed = 0, damaged = 0 } = faults.get(nodeId) ?? {};
        const sums = { missed: missed + scan.missed, damaged: damaged + scan.damaged };
        faults.set(nodeId, sums);
        this.#note(nodeId, { ...scan, ...sums }, toMs, isLate);
        await this.#visitAll(nodeId, scan, callers, visit);
      }
      if (page.scans.every(({ scan }) => !scan.next)) return true;
      if (isLate) return false;
    }
  }

  #coverageOf(nodeId: string): NodeCoverage {
    const known = this.coverage.get(nodeId) ?? { responded: true, missed: 0, damaged: 0, unread: 0 };
    this.coverage.set(nodeId, known);
    return known;
  }

  /** Searches read the same lines again: faults are not added up across them. */
  #note(nodeId: string, scan: Scan, toMs: number, isLate: boolean): void {
    const known = this.#coverageOf(nodeId);
    for (const fault of ['missed', 'damaged', 'unread'] as const) known[fault] = Math.max(known[fault], scan[fault]);
    if (scan.oldestMs === undefined) return;
    const stoppedMs = isLate && scan.next ? (scan.reachedMs ?? toMs) : 0;
    const { sinceMs = 0 } = this.#scope;
    known.fromMs = Math.max(known.fromMs ?? 0, scan.oldestMs, scan.disabledMs ?? 0, stoppedMs, sinceMs);
    known.skipsEntries = known.fromMs > scan.oldestMs;
    known.toMs ??= toMs;
  }

  async #visitAll(
    nodeId: string,
    { found }: Scan,
    { lineage }: Callers,
    visit: (request: FoundRequest) => void,
  ): Promise<void> {
    for (const { text, timeMs, outcome } of found) {
      const request = JSON.parse(text) as TracedRequest;
      // The secrets of a copy share the ID of its request, and so do the attempts of one that was retried.
      const key = [request.id, outcome, request.operation, request.namespace.id, request.path].join(' ');
      if (this.#seen.has(key) || !(await this.isInScope(request.namespace.id))) continue;
      if (!lineage) this.#seen.add(key);
      visit({ ...request, nodeId, timeMs, outcome });
    }
  }

  /** A deleted namespace may have had the path of a present one: its entries are for the root namespace alone. */
  async isInScope(id: string): Promise<boolean> {
    const { namespace } = this.#scope;
    if (namespace.id === ROOT_NAMESPACE.id) return true;
    const present = await this.#deps.namespaces.byId(id);
    return present !== undefined && isWithin(present, namespace);
  }
}
