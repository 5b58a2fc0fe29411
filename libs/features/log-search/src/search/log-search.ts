import { EXPENSIVE_WAITING } from '@coffer/core-api';
import type { AuditDeviceRecord, Client, Clients, Identity, NamespaceTree, Principal } from '@coffer/core-api';
import { routingGaps } from '@coffer/core-audit';
import { isWithin } from '@coffer/core-router';
import { Semaphore } from '@coffer/kernel';
import { ROOT_NAMESPACE, overloaded } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { decodeCursor, encodeCursor } from './cursor.ts';
import type { Cursor } from './cursor.ts';
import { isOfCaller } from './entry-filter.ts';
import type { EntryFilter } from './entry-filter.ts';
import { wantedClient } from './entry-names.ts';
import type { WantedClient } from './entry-names.ts';
import type { LogEntry, Outcome } from './log-entry.ts';
import { mergeScans } from './merge-scans.ts';
import type { MergedScans } from './merge-scans.ts';
import { NodeScans, WORK_MS } from './node-scans.ts';
import type { NodeScansDeps } from './node-scans.ts';
import type { Scan } from './scan-logs.work.ts';
import { loggedForms, searchableDevice } from './searchable-device.ts';

export interface LogSearchDeps extends NodeScansDeps {
  readonly clients: () => Pick<Clients, 'readableEntityIds'>;
  readonly identity: Pick<Identity, 'linkedIds'>;
  readonly namespaces: Pick<NamespaceTree, 'byId'>;
  readonly unsearchedSites: (period: EntryFilter) => Promise<readonly string[]>;
}

/** What a client asks for. */
export interface LogQuestion {
  /** Texts to be looked for as the device wrote them. */
  readonly accessor?: string | undefined;
  readonly value?: string | undefined;
  readonly filter: Omit<EntryFilter, 'namespacePath' | 'accessors' | 'values'>;
  /** Name of the device; left out: one that keeps files. */
  readonly device?: string | undefined;
  readonly limit: number;
  readonly cursor?: string | undefined;
}

export interface LogAnswer {
  readonly device: string;
  readonly entries: readonly { readonly nodeId: string; readonly outcome: Outcome; readonly entry: LogEntry }[];
  /** Asks for the next page; undefined: nothing is left on the nodes that answered. */
  readonly cursor?: string;
  /** What is later was looked at on all nodes that answered. Milliseconds since 1970. */
  readonly searchedBackToMs?: number;
  /** Whether this page and those before it covered all logs. */
  readonly isComplete: boolean;
  readonly damaged: number;
  readonly missed: number;
  /** Files that could not be read. */
  readonly unread: number;
  /** Nodes that did not answer: what they wrote is missing. */
  readonly silent: readonly string[];
  /** Performance secondaries: what they served themselves is missing. */
  readonly unsearchedSites: readonly string[];
  /** Why the device does not receive every entry. */
  readonly gaps: readonly string[];
}

const KIND = 'audit-search';
const TOO_MANY = 'too many audit log searches are in progress; try again';

/**
 * Finds entries of the audit log, wherever they lie: each node records the requests that it serves itself, in files of
 * its own. The active node asks all of them for a page at a time and puts the answers in order. Each reads its files
 * backwards on another thread, for a second at most; a cursor says where the next page goes on.
 *
 * Nothing is shown that the log does not have. Of lines that may have values in clear it is less (`shownOf`).
 */
export class LogSearch {
  readonly #deps: LogSearchDeps;
  readonly #nodes: NodeScans;
  readonly #semaphore: Semaphore;

  constructor(deps: LogSearchDeps) {
    this.#deps = deps;
    this.#nodes = new NodeScans(deps, KIND);
    this.#semaphore = new Semaphore({ ...EXPENSIVE_WAITING, clock: deps.clock, error: overloaded(TOO_MANY) });
  }

  start(): void {
    this.#nodes.start();
  }

  /**
   * On the active node.
   *
   * @param namespace whose entries are shown, with those of the namespaces below it
   * @throws RequestError
   */
  search(question: LogQuestion, namespace: NamespaceRef, client: Client): Promise<LogAnswer> {
    return this.#semaphore.run(client, () => this.#search(question, namespace));
  }

  /** Resolves a name for the filter. Without the right to read its entity, only the names in the entries count. */
  async clientNamed(caller: Principal, namespace: NamespaceRef, name: string): Promise<WantedClient> {
    const { clients, identity } = this.#deps;
    const entityIds: string[] = [];
    for (const id of await clients().readableEntityIds(caller, namespace, name))
      entityIds.push(...(await identity.linkedIds(id)));
    return wantedClient(name, entityIds);
  }

  async #search(question: LogQuestion, namespace: NamespaceRef): Promise<LogAnswer> {
    const cursor = question.cursor === undefined ? undefined : decodeCursor(question.cursor);
    const device = await searchableDevice(this.#deps.audit, cursor?.device ?? question.device);
    const filter = await this.#filterOf(question, device, namespace);
    const { silent, scans } = await this.#nodes.scanAll(cursor, (from, untilMs) => ({
      device: device.path,
      order: {
        filter: untilMs === undefined ? filter : { ...filter, untilMs: Math.min(untilMs, filter.untilMs ?? Infinity) },
        ...(from ? { from } : {}),
        limit: question.limit,
        workMs: WORK_MS,
      },
    }));
    const merged = mergeScans(scans, question.limit);
    const sum = (of: (scan: Scan) => number): number => scans.reduce((all, { scan }) => all + of(scan), 0);
    const hasLosses = sum(({ damaged, missed, unread }) => damaged + missed + unread) > 0;
    // A node without a position in the cursor continues where the others are.
    const hasSkipped = cursor?.hasSkipped === true || hasLosses || silent.some((nodeId) => !cursor?.nodes[nodeId]);
    const rest = this.#rest(merged, device, cursor, hasSkipped);
    const unsearchedSites = await this.#deps.unsearchedSites(filter);
    const gaps = routingGaps(device);
    return {
      device: device.path,
      entries: (await this.#shown(merged, namespace)).filter(({ entry }) => isOfCaller(entry, filter)),
      ...rest,
      isComplete: rest.cursor === undefined && !hasSkipped && [...silent, ...unsearchedSites, ...gaps].length === 0,
      damaged: sum(({ damaged }) => damaged),
      missed: sum(({ missed }) => missed),
      unread: sum(({ unread }) => unread),
      silent,
      unsearchedSites,
      gaps,
    };
  }

  /** What is left for the next page. */
  #rest(
    { places, reachedMs }: MergedScans,
    device: AuditDeviceRecord,
    before: Cursor | undefined,
    hasSkipped: boolean,
  ): Pick<LogAnswer, 'cursor' | 'searchedBackToMs'> {
    if (reachedMs === undefined) return {};
    const untilMs = Number.isFinite(reachedMs) ? reachedMs : (before?.untilMs ?? this.#deps.clock.nowMs());
    const cursor = encodeCursor({ device: device.path, untilMs, nodes: { ...before?.nodes, ...places }, hasSkipped });
    return { cursor, searchedBackToMs: untilMs };
  }

  async #filterOf(
    { filter, accessor, value }: LogQuestion,
    device: AuditDeviceRecord,
    { path }: NamespaceRef,
  ): Promise<EntryFilter> {
    const { audit, identity } = this.#deps;
    const entityIds = filter.entityId === undefined ? [] : await identity.linkedIds(filter.entityId);
    return {
      ...filter,
      ...(entityIds.length > 1 && { entityId: undefined, entityIds }),
      namespacePath: path,
      ...(accessor === undefined ? {} : { accessors: loggedForms(audit, device, accessor) }),
      ...(value === undefined ? {} : { values: loggedForms(audit, device, value) }),
    };
  }

  /** A namespace that was deleted may have had the name of one that is there now: its entries are for root alone. */
  async #shown({ found }: MergedScans, asker: NamespaceRef): Promise<LogAnswer['entries']> {
    const entries = found.map(({ nodeId, outcome, text }) => ({
      nodeId,
      outcome,
      entry: JSON.parse(text) as LogEntry,
    }));
    if (asker.id === ROOT_NAMESPACE.id) return entries;
    const { namespaces } = this.#deps;
    const places = await Promise.all(entries.map(({ entry }) => namespaces.byId(entry.request?.namespace?.id ?? '')));
    return entries.filter((_, index) => {
      const place = places[index];
      return place !== undefined && isWithin(place, asker);
    });
  }
}
