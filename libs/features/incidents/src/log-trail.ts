import { hash } from 'node:crypto';
import type { AuditCoverage, AuditDeviceRecord, AuditLogs, DeviceCoverage, NamespaceTree } from '@coffer/core-api';
import { isWithin } from '@coffer/core-router';
import type { Callers, NodePage, NodeStreams, Outcome, TracedRequest } from '@coffer/feature-log-search';
import { NO_FILES, Verification, continues, silentNode } from '@coffer/feature-log-search';
import type { Clock } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';

export interface LogTrailDeps {
  readonly audit: Pick<AuditLogs, 'coverage'>;
  readonly streams: Pick<NodeStreams, 'pages'>;
  readonly namespaces: Pick<NamespaceTree, 'byId'>;
  readonly clock: Clock;
}

/** Which audit entries count. Times in milliseconds since 1970. */
export interface Scope {
  /** Undefined if no device keeps files. A search then finds nothing, and `gaps` says so. */
  readonly device: AuditDeviceRecord | undefined;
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
}

const GAPS_MAX = 20;
const NOT_SEARCHED =
  'no audit log was searched, so reads, changes, issued credentials and orphan tokens are missing: treat all that ' +
  'its policies allow as exposed';

/** Finds all requests of some callers in the audit logs of all nodes, each once, and proves what the logs cover. */
export class LogTrail {
  /** By node ID. */
  readonly coverage = new Map<string, NodeCoverage>();
  /** The callers were served in a deleted child namespace, whose entries this scope may not see. */
  omitsDeleted = false;
  readonly #deps: LogTrailDeps;
  readonly #scope: Scope;
  /** Digests of requests: a token is searched under several keys, and nodes on one machine may share a file. */
  readonly #seen = new Set<string>();
  #record: Promise<AuditCoverage | undefined> | undefined;
  readonly #verified: { readonly verification: Verification; readonly sinceMs: number }[] = [];

  constructor(deps: LogTrailDeps, scope: Scope) {
    this.#deps = deps;
    this.#scope = scope;
  }

  /**
   * One pass over each node's log, in no order of time. Unless it is for `lineage`, it also verifies the hash chains:
   * a file may go missing between two searches.
   *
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
    const { audit, streams, clock } = this.#deps;
    const { device, namespace, sinceMs = 0, untilMs, signal } = this.#scope;
    if (!device) return true;
    const period = { sinceMs: Math.max(sinceMs, fromMs), ...(untilMs === undefined ? {} : { untilMs }) };
    const filter = { type: 'response', namespacePath: namespace.path, callers, ...period } as const;
    const record = await (this.#record ??= audit.coverage());
    const start = record?.devices.find(({ path }) => path === device.path);
    const toMs = Math.min(clock.nowMs(), untilMs ?? Infinity);
    const verification = callers.lineage ? undefined : new Verification(record, device.path);
    // A silent node is not waited for again.
    const order = { filter, ...period, verifies: verification !== undefined };
    const rounds = streams.pages(device.path, order, this.#silent);
    for await (const pages of rounds) {
      signal.throwIfAborted();
      const isLate = clock.monotonicMs() >= deadlineMs;
      for (const page of pages) {
        if (page.page) verification?.addPage(page);
        this.#note(page, start, toMs, isLate);
        await this.#visitAll(page, callers, visit);
      }
      if (isLate && pages.some(continues)) return false;
    }
    if (verification) this.#verified.push({ verification, sinceMs: period.sinceMs });
    return true;
  }

  /**
   * Warnings for all that keeps the logs from being proven whole.
   *
   * @param fromMs when the subject came to exist; undefined: unknown
   */
  gaps(fromMs: number | undefined): readonly string[] {
    if (!this.#scope.device) return [NOT_SEARCHED, NO_FILES];
    const silent = this.#silent.map((nodeId) => silentNode(nodeId).message);
    if (this.#verified.length === 0)
      return [...silent, 'the search ran out of time before the audit logs were verified'];
    const found = this.#verified.flatMap(({ verification, sinceMs }, pass) => {
      const result = verification.result(sinceMs > (fromMs ?? 0) ? sinceMs : fromMs, this.#scope.untilMs);
      // The first search has the whole period.
      return result.problems.filter(({ type }) => pass === 0 || type !== 'uncovered');
    });
    const problems = [...new Set(found.map(({ message }) => message))];
    const more = problems.length - GAPS_MAX;
    return [
      ...silent,
      ...problems.slice(0, GAPS_MAX),
      ...(more > 0 ? [`the audit logs have ${String(more)} more problems: "coffer audit verify" lists them`] : []),
    ];
  }

  get #silent(): readonly string[] {
    return [...this.coverage].flatMap(([nodeId, { responded }]) => (responded ? [] : [nodeId]));
  }

  #note({ nodeId, page }: NodePage, start: DeviceCoverage | undefined, toMs: number, isLate: boolean): void {
    const known = this.coverage.get(nodeId) ?? { responded: true };
    this.coverage.set(nodeId, known);
    known.responded &&= page !== undefined;
    // Entries from before the device was enabled have other HMACs; those from before an upgrade can be searched.
    const oldestMs = start?.reason === 'enabled' ? undefined : page?.oldestMs;
    const startMs = Math.min(start?.sinceMs ?? Infinity, oldestMs ?? Infinity);
    if (!page || startMs === Infinity) return;
    const stoppedMs = isLate && !page.evidence ? (page.reachedMs ?? toMs) : 0;
    known.fromMs = Math.max(known.fromMs ?? 0, startMs, stoppedMs, this.#scope.sinceMs ?? 0);
    known.toMs ??= toMs;
  }

  async #visitAll(
    { nodeId, page }: NodePage,
    { lineage }: Callers,
    visit: (request: FoundRequest) => void,
  ): Promise<void> {
    for (const { text, timeMs, outcome } of page?.found ?? []) {
      const request = JSON.parse(text) as TracedRequest;
      // The secrets of a copy share the ID of its request, and so do the attempts of one that was retried.
      const parts = [request.id, outcome, request.operation, request.namespace.id, request.path];
      const key = hash('sha256', parts.join(' '), 'binary');
      if (this.#seen.has(key)) continue;
      // A copy counts only where the original is out of sight.
      if (request.originNamespaceId !== undefined && (await this.isInScope(request.originNamespaceId))) continue;
      if (!(await this.isInScope(request.namespace.id))) {
        this.omitsDeleted ||= !lineage && outcome === 'fine' && request.namespace.path !== this.#scope.namespace.path;
        continue;
      }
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
