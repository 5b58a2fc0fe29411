import { OutsideWork, leaseEnd, refuseUnlisted } from '@coffer/core-engine-host';
import { MountView } from '@coffer/core-records';
import type { LiveMount } from '@coffer/core-api';
import type { Request, RequestContext, Response } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { EngineNode } from './engine-node.ts';
import { runHere } from './engine-node.ts';

/** Two keys beside the mount: a transaction that has read both is overtaken when one is written. */
const CONFLICT_KEYS = ['core/test/conflict', 'core/test/no-conflict'] as const;

type Handler = (context: RequestContext) => Response | undefined | Promise<Response | undefined>;
type Own = Pick<RequestContext, 'operation' | 'relativePath' | 'warn'> & Pick<Partial<RequestContext>, 'caller'>;

/**
 * Runs a handler in transactions, as the pipeline does: what it does outside happens once and goes into the batch, or
 * is undone; `afterCommit` follows.
 *
 * @throws what the handler throws; Error where its second run does other things outside than the first
 */
export async function served(
  node: EngineNode,
  live: LiveMount,
  request: Request,
  own: () => Own,
  handler: Handler,
): Promise<Response | undefined> {
  const { clock, options } = node.home;
  const outside = new OutsideWork(live, clock, request);
  const nowMs = clock.nowMs();
  const runs: string[][] = [];
  const run = async (transaction: Transaction): Promise<Response | undefined> => {
    outside.beginRun();
    const kinds: string[] = [];
    runs.push(kinds);
    const context: RequestContext = {
      ...own(),
      request,
      view: new MountView(transaction, live.storagePrefix),
      nowMs,
      offLoop: (work, ...args) => runHere(work, args),
      outside: (intent, work) => {
        kinds.push(intent.kind);
        return outside.do(intent, work);
      },
      leaseTerms: (terms) => leaseEnd(live, terms, { issuedMs: nowMs, nowMs }),
    };
    const response = await handler(context);
    if (response?.secret) refuseUnlisted(live.type, 'secret', response.secret.type);
    outside.settle(context.view);
    if (node.beforeCommit) await node.beforeCommit();
    return response;
  };
  const overtaken = async (transaction: Transaction): Promise<Response | undefined> => {
    for (const key of CONFLICT_KEYS) await transaction.get(key);
    const isFirst = runs.length === 0;
    try {
      return await run(transaction);
    } finally {
      if (isFirst) await node.transactor.run((other) => other.put(CONFLICT_KEYS[0], new Uint8Array(1)));
    }
  };
  const isOvertaken = options.conflicts === true && node.mount.system.isActive();
  let committed = false;
  live.gate?.enter();
  try {
    const response = await node.transactor.run(isOvertaken ? overtaken : run);
    committed = true;
    if (!response?.afterCommit) return response;
    const followUp = await response.afterCommit();
    return followUp && response.secret ? { ...followUp, secret: response.secret } : followUp;
  } finally {
    outside.end(committed);
    live.gate?.leave();
    refuseOthers(runs);
  }
}

function refuseOthers([first = [], ...later]: readonly (readonly string[])[]): void {
  for (const run of later)
    if (run.join() !== first.join())
      throw new Error(`a handler that ran again did other things outside: ${first.join()}, then ${run.join()}`);
}
