import type { AuditLogs, OffLoop, OtherNodes } from '@coffer/core-api';
import { SerialQueue, within } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import type { Cursor } from './cursor.ts';
import type { NodeScan } from './merge-scans.ts';
import { identifyingLogs, scanningLogs } from './scan-logs.work.ts';
import type { Scan, ScanOrder } from './scan-logs.work.ts';

export interface NodeScansDeps {
  readonly audit: AuditLogs;
  readonly otherNodes: OtherNodes;
  readonly fileReads: OffLoop;
  readonly clock: Clock;
  readonly log: Log;
}

/** What one node is asked by the one that has the request. */
interface NodeQuestion {
  readonly device: string;
  readonly order: ScanOrder;
}

type QuestionFor = (from: ScanOrder['from'], untilMs: number | undefined) => NodeQuestion;

interface AllScans {
  readonly scans: readonly NodeScan[];
  readonly silent: readonly string[];
}

/** How long each node reads for a page. What it has not reached then is for the next one. */
export const WORK_MS = 1000;
/** A disk or a node that does not answer keeps nobody waiting for longer. On a busy machine the thread begins late. */
const ANSWER_MS_MAX = 15_000;

/** Has every node scan one page of its own audit files. Concurrent calls take turns. */
export class NodeScans {
  readonly #deps: NodeScansDeps;
  readonly #kind: string;
  /** Whether this node reads its files, which lasts as long as a disk hangs. */
  #isReading = false;
  readonly #turns = new SerialQueue();

  /** @param kind names the cluster call; a node of a version that does not know it counts as silent */
  constructor(deps: NodeScansDeps, kind: string) {
    this.#deps = deps;
    this.#kind = kind;
  }

  start(): void {
    this.#deps.otherNodes.answer(this.#kind, async (told) => {
      // A member of this cluster wrote it: mutual TLS vouches for the form.
      const question = JSON.parse(Buffer.from(told).toString('utf8')) as NodeQuestion;
      return Buffer.from(JSON.stringify(await this.#scan(question)));
    });
  }

  /** On the active node. @returns also the IDs of the nodes that did not respond */
  scanAll(cursor: Cursor | undefined, questionFor: QuestionFor): Promise<AllScans> {
    return this.#turns.take(() => this.#scanAll(cursor, questionFor));
  }

  async #scanAll(cursor: Cursor | undefined, questionFor: QuestionFor): Promise<AllScans> {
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
          otherNodes.askNode(node, this.#kind, told, signal),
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
    const list = async (): Promise<readonly string[]> => {
      const paths = await audit.files(device);
      if (!paths) throw new Error(`the audit device ${device} is not open`);
      return paths;
    };
    this.#isReading = true;
    try {
      // Twice: a file that is renamed between a listing and its opening would count as deleted.
      const earlier = await fileReads.run(identifyingLogs, [await list()]);
      return await fileReads.run(scanningLogs, [await list(), order, earlier]);
    } finally {
      this.#isReading = false;
    }
  }
}
