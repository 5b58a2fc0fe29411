import { isWithin, OneAtATime } from '@coffer/core-api';
import type { AuditDeviceRecord, AuditLogs, Client, NamespaceTree, OffLoop, OtherNodes } from '@coffer/core-api';
import { within } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { ROOT_NAMESPACE, badRequest } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { isJsonx, isTrue } from '../device-options.ts';
import { decodeCursor, encodeCursor } from './cursor.ts';
import type { Cursor } from './cursor.ts';
import type { EntryFilter } from './entry-filter.ts';
import type { LogEntry, Outcome } from './log-entry.ts';
import { mergeScans } from './merge-scans.ts';
import type { MergedScans, NodeScan } from './merge-scans.ts';
import { scanningLogs } from './scan-logs.work.ts';
import type { Scan, ScanOrder } from './scan-logs.work.ts';

export interface LogSearchDeps {
  readonly audit: AuditLogs;
  readonly namespaces: Pick<NamespaceTree, 'byId'>;
  readonly otherNodes: OtherNodes;
  readonly fileReads: OffLoop;
  readonly clock: Clock;
  readonly log: Log;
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
  readonly damaged: number;
  readonly missed: number;
  /** Files that could not be read. */
  readonly unread: number;
  /** Nodes that did not answer: what they wrote is missing. */
  readonly silent: readonly string[];
}

/** What one node is asked by the one that has the request. */
interface NodeQuestion {
  readonly device: string;
  readonly order: ScanOrder;
}

const KIND = 'audit-search';
/** How long each node reads for a page. What it has not reached then is for the next one. */
const WORK_MS = 1000;
/** A disk or a node that does not answer keeps nobody waiting for longer. On a busy machine the thread begins late. */
const ANSWER_MS_MAX = 15_000;
const TOO_MANY = 'too many audit log searches are in progress; try again';
const isJson = ({ options }: AuditDeviceRecord): boolean => !isJsonx(options);

const NO_FILES =
  'no audit device writes to searchable files: enable one, such as ' +
  '"coffer audit enable file file_path=/var/log/coffer/audit.log"';

/**
 * Finds entries of the audit log, wherever they lie: each node records the requests that it serves itself, in files of
 * its own. The active node asks all of them for a page at a time and puts the answers in order. Each reads its files
 * backwards on another thread, for a second at most; a cursor says where the next page goes on.
 *
 * Nothing is shown that the log does not have. Of lines that may have values in clear it is less (`shownOf`).
 */
export class LogSearch {
  readonly #deps: LogSearchDeps;
  readonly #turns = new OneAtATime(TOO_MANY);
  /** Whether this node reads its files, which lasts as long as a disk hangs. */
  #isReading = false;

  constructor(deps: LogSearchDeps) {
    this.#deps = deps;
  }

  start(): void {
    this.#deps.otherNodes.answer(KIND, async (told) => {
      // A member of this cluster wrote it: mutual TLS vouches for the form.
      const question = JSON.parse(Buffer.from(told).toString('utf8')) as NodeQuestion;
      return Buffer.from(JSON.stringify(await this.#scan(question)));
    });
  }

  /**
   * On the active node.
   *
   * @param namespace whose entries are shown, with those of the namespaces below it
   * @throws RequestError
   */
  search(question: LogQuestion, namespace: NamespaceRef, client: Client): Promise<LogAnswer> {
    return this.#turns.take(client, () => this.#search(question, namespace));
  }

  async #search(question: LogQuestion, namespace: NamespaceRef): Promise<LogAnswer> {
    const cursor = question.cursor === undefined ? undefined : decodeCursor(question.cursor);
    const device = await this.#device(cursor?.device ?? question.device);
    const filter = this.#filterOf(question, device, namespace);
    const { silent, scans } = await this.#askAll(cursor, (from, untilMs) => ({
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
    return {
      device: device.path,
      entries: await this.#shown(merged, namespace),
      ...this.#rest(merged, device, cursor),
      damaged: sum(({ damaged }) => damaged),
      missed: sum(({ missed }) => missed),
      unread: sum(({ unread }) => unread),
      silent,
    };
  }

  /** What is left for the next page. */
  #rest(
    { places, reachedMs }: MergedScans,
    device: AuditDeviceRecord,
    before: Cursor | undefined,
  ): Pick<LogAnswer, 'cursor' | 'searchedBackToMs'> {
    if (reachedMs === undefined) return {};
    const untilMs = Number.isFinite(reachedMs) ? reachedMs : (before?.untilMs ?? this.#deps.clock.nowMs());
    const cursor = encodeCursor({ device: device.path, untilMs, nodes: { ...before?.nodes, ...places } });
    return { cursor, searchedBackToMs: untilMs };
  }

  /** The one that is asked for, else one that keeps files, best with hashes and whole entries. @throws RequestError */
  async #device(name: string | undefined): Promise<AuditDeviceRecord> {
    const { audit } = this.#deps;
    // Where the folder cannot be read, the search says so for this node; others may have theirs.
    const keepsFiles = (path: string): Promise<boolean> =>
      audit.files(path).then(
        (files) => files !== undefined && files.length > 0,
        () => true,
      );
    const kept: AuditDeviceRecord[] = [];
    for (const device of audit.list()) if (isJson(device) && (await keepsFiles(device.path))) kept.push(device);
    if (name !== undefined) {
      const wanted = name.endsWith('/') ? name : `${name}/`;
      const found = audit.list().find(({ path }) => path === wanted);
      if (found && !isJson(found)) throw badRequest(`device "${name}" writes JSONx: expected one with format=json`);
      if (found) return found;
      const names = kept.map(({ path }) => `"${path}"`).join(' or ');
      throw badRequest(`device "${name}": expected an audit device that writes to files${names && `: ${names}`}`);
    }
    const lack = ({ options }: AuditDeviceRecord): number =>
      Number(isTrue(options.log_raw)) * 2 + Number(Boolean(options.exclude));
    const [best] = kept.toSorted((one, other) => lack(one) - lack(other));
    if (!best) throw badRequest(NO_FILES);
    return best;
  }

  #filterOf({ filter, accessor, value }: LogQuestion, device: AuditDeviceRecord, { path }: NamespaceRef): EntryFilter {
    const { log_raw: raw, hmac_accessor: hashed } = device.options;
    const looksLike = (text: string): readonly string[] => {
      const inClear = isTrue(raw) || (hashed !== undefined && !isTrue(hashed));
      return [this.#deps.audit.hash(device.path, text), ...(inClear ? [text] : [])];
    };
    return {
      ...filter,
      namespacePath: path,
      ...(accessor === undefined ? {} : { accessors: looksLike(accessor) }),
      ...(value === undefined ? {} : { values: looksLike(value) }),
    };
  }

  async #askAll(
    cursor: Cursor | undefined,
    questionFor: (from: ScanOrder['from'], untilMs: number | undefined) => NodeQuestion,
  ): Promise<{ readonly scans: readonly NodeScan[]; readonly silent: readonly string[] }> {
    const { otherNodes, clock, log } = this.#deps;
    const silent: string[] = [];
    const ask = async (
      nodeId: string,
      scan: (question: NodeQuestion) => Promise<Scan>,
    ): Promise<readonly NodeScan[]> => {
      const place = cursor && Object.hasOwn(cursor.nodes, nodeId) ? cursor.nodes[nodeId] : undefined;
      if (place === null) return [];
      try {
        return [{ nodeId, scan: await scan(questionFor(place, place ? undefined : cursor?.untilMs)) }];
      } catch (error) {
        log.warn('a node could not search its audit log', { nodeId, error });
        silent.push(nodeId);
        return [];
      }
    };
    const own = ask(otherNodes.nodeId, (question) => this.#scan(question));
    const others = otherNodes.list().map((node) =>
      ask(node.nodeId, async (question) => {
        const told = Buffer.from(JSON.stringify(question));
        const late = new Error('timed out waiting for a response');
        const answer = await within(clock, ANSWER_MS_MAX, late, (signal) =>
          otherNodes.askNode(node, KIND, told, signal),
        );
        return JSON.parse(Buffer.from(answer).toString('utf8')) as Scan;
      }),
    );
    return { scans: (await Promise.all([own, ...others])).flat(), silent };
  }

  /** On each node. @throws Error where the device does not work here, or its disk does not answer */
  async #scan(question: NodeQuestion): Promise<Scan> {
    // Each look at a disk that hangs would take one more of the threads that the storage needs.
    if (this.#isReading) throw new Error("the previous search is still waiting for the audit device's disk");
    const late = new Error("the audit device's disk is not responding");
    return within(this.#deps.clock, ANSWER_MS_MAX, late, async (signal) => {
      const { promise, reject } = Promise.withResolvers<never>();
      signal.addEventListener('abort', () => reject(late), { once: true });
      return Promise.race([this.#read(question), promise]);
    });
  }

  async #read({ device, order }: NodeQuestion): Promise<Scan> {
    const { audit, fileReads } = this.#deps;
    this.#isReading = true;
    try {
      const files = await audit.files(device);
      if (!files) throw new Error(`the audit device ${device} is not open`);
      return await fileReads.run(scanningLogs, [files, order]);
    } finally {
      this.#isReading = false;
    }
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
