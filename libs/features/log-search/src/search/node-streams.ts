import { encodeJson } from '@coffer/core-records';
import type { ChainHead } from '@coffer/core-api';
import { SerialQueue, wipe, within } from '@coffer/kernel';
import type { Random } from '@coffer/kernel';
import type { NodeAddress } from '@coffer/storage';
import { WORK_MS } from './node-scans.ts';
import type { NodeScansDeps } from './node-scans.ts';
import { streamingLogs } from './stream-logs.work.ts';
import type { StreamPage, StreamQuery } from './stream-logs.work.ts';

export interface NodeStreamsDeps extends NodeScansDeps {
  readonly random: Random;
}

/** A page of one node's log. */
export interface NodePage {
  readonly nodeId: string;
  /** Undefined: the node did not respond, and is not asked again. */
  readonly page?: StreamPage | undefined;
  /** On the first page: what the node had written before its files were opened. */
  readonly head?: ChainHead | undefined;
  /** On the first page: when the node was unsealed, in milliseconds since 1970. */
  readonly unsealedMs?: number;
}

/** Whether the node has more pages. */
export const continues = ({ page }: NodePage): boolean => page !== undefined && !page.evidence;

type Call = { readonly id: string } & (
  { readonly type: 'open'; readonly device: string; readonly query: StreamQuery } | { readonly type: 'next' | 'close' }
);
type Reply = Omit<NodePage, 'nodeId'>;

const REPLY_MS_MAX = 15_000;

const decode = (message: Uint8Array): unknown => JSON.parse(Buffer.from(message).toString('utf8'));

/** Has every node read its own audit files from start to end. Concurrent passes take turns page by page. */
export class NodeStreams {
  readonly #deps: NodeStreamsDeps;
  readonly #kind: string;
  readonly #unsealedMs: number;
  /** A disk that hangs blocks one of libuv's threads at most. */
  readonly #turns = new SerialQueue();

  /** @param kind names the cluster call */
  constructor(deps: NodeStreamsDeps, kind: string) {
    this.#deps = deps;
    this.#kind = kind;
    this.#unsealedMs = deps.clock.nowMs();
  }

  start(): void {
    // A member of this cluster wrote it: mutual TLS vouches for the form.
    this.#deps.otherNodes.answer(this.#kind, async (call) => encodeJson(await this.#serve(decode(call) as Call)));
  }

  /** On the active node. Yields a page of each node that has not finished, about once a second. */
  async *pages(
    device: string,
    query: StreamQuery,
    skippedIds: readonly string[] = [],
  ): AsyncGenerator<readonly NodePage[], void> {
    const { otherNodes, random } = this.#deps;
    const id = random.uuid();
    let nodes = [undefined, ...otherNodes.list()].filter((node) => !skippedIds.includes((node ?? otherNodes).nodeId));
    try {
      for (let call: Call = { id, type: 'open', device, query }; nodes.length > 0; call = { id, type: 'next' }) {
        const pages = await Promise.all(nodes.map((node) => this.#call(node, call)));
        nodes = nodes.filter((_, index) => pages[index] && continues(pages[index]));
        yield pages;
      }
    } finally {
      for (const node of nodes) void this.#call(node, { id, type: 'close' });
    }
  }

  /** Never rejects. @param node undefined: this one */
  async #call(node: NodeAddress | undefined, call: Call): Promise<NodePage> {
    const { otherNodes, clock, log } = this.#deps;
    const { nodeId } = node ?? otherNodes;
    try {
      if (!node) return { nodeId, ...(await this.#serve(call)) };
      const reply = await within(clock, REPLY_MS_MAX, new Error('timed out waiting for a response'), (signal) =>
        otherNodes.askNode(node, this.#kind, encodeJson(call), signal),
      );
      return { nodeId, ...(decode(reply) as Reply) };
    } catch (error) {
      log.warn('a node could not read its audit log', { nodeId, error });
      return { nodeId };
    }
  }

  #serve(call: Call): Promise<Reply> {
    const late = new Error("the audit device's disk is not responding");
    return within(this.#deps.clock, REPLY_MS_MAX, late, (signal) => {
      const { promise, reject } = Promise.withResolvers<never>();
      signal.addEventListener('abort', () => reject(late), { once: true });
      return Promise.race([promise, this.#turns.take(() => (signal.aborted ? promise : this.#read(call)))]);
    });
  }

  async #read(call: Call): Promise<Reply> {
    const { audit, fileReads } = this.#deps;
    const next = (paths: readonly string[]): Promise<StreamPage | undefined> =>
      fileReads.run(streamingLogs, [call.id, { type: 'next', paths, workMs: WORK_MS }]);
    if (call.type === 'close') return { page: await fileReads.run(streamingLogs, [call.id, { type: 'close' }]) };
    if (call.type !== 'open') return { page: await next([]) };
    const head = await audit.head(call.device);
    const paths = await audit.files(call.device);
    if (!paths) throw new Error(`the audit device ${call.device} is not open`);
    const keys = audit.chainKeys();
    await fileReads
      .run(streamingLogs, [call.id, { type: 'open', paths, query: call.query, keys }])
      .finally(() => keys.forEach(({ key }) => wipe(key)));
    return { head, unsealedMs: this.#unsealedMs, page: await next((await audit.files(call.device)) ?? []) };
  }
}
