import { ForwardError } from '@coffer/cluster';
import type { ConditionInfo } from '@coffer/core-api';
import { encodeJson, parseFrozen } from '@coffer/core-records';
import { NEVER_ABORTED } from '@coffer/sdk';
import type { NodeAddress } from '@coffer/storage';
import { PartCalls } from '../forwarding/part-calls.ts';
import type { ConditionMonitor } from './condition-monitor.ts';
import { conditionTypes } from './condition-types.ts';
import { DETECT_MS_MAX, isAsked } from './evaluate.ts';
import type { Evaluation, Query } from './evaluate.ts';
import type { NodeSubject } from './node-subject.ts';

const CALL = 'conditions';
const END_CALL = 'end-acknowledgements';
const NETWORK_MS_MAX = 1000;

export interface NodeReport extends Evaluation {
  readonly node: NodeAddress;
  readonly isLeader: boolean;
  /** The other nodes that it knows. With database storage, only the leader knows them. */
  readonly peers: readonly NodeAddress[];
  /** Why the node sent no report. */
  readonly failure?: 'unreachable' | 'older-release';
}

/** Collects the conditions of all nodes. It needs no leader. */
export class ClusterConditions {
  readonly #subject: NodeSubject;
  readonly #monitor: ConditionMonitor;
  readonly #nodes: PartCalls;

  constructor(subject: NodeSubject, monitor: ConditionMonitor) {
    const { ha, forward, cluster, clock } = subject.parts;
    this.#subject = subject;
    this.#monitor = monitor;
    this.#nodes = new PartCalls(ha, forward, cluster, clock);
    this.#nodes.answer(CALL, async (query) => encodeJson(await this.#ownReport(parseFrozen(query) as Query)));
    this.#nodes.serve(END_CALL, async (keys) => {
      await subject.life.unsealed().transactor.run((tx) => {
        for (const key of parseFrozen(keys) as readonly string[]) tx.delete(key);
      });
    });
  }

  /** The conditions or production checks that a query asks for. */
  typesOf(query: Query): readonly ConditionInfo[] {
    return conditionTypes(this.#subject.parts.plugins).filter((type) => isAsked(query, type));
  }

  /** Has the active node delete these records. A secondary's results end none of the primary's. */
  async endAcknowledgements(keys: readonly string[]): Promise<void> {
    if (keys.length === 0 || this.#subject.life.replication?.mode === 'secondary') return;
    await this.#nodes.ask(END_CALL, NEVER_ABORTED, new Uint8Array(encodeJson(keys)));
  }

  /** One report for each node, by node ID. For a tenant, only this node and the leader are asked. */
  async collect(query: Query): Promise<readonly NodeReport[]> {
    const { ha } = this.#subject.parts;
    const state = ha.state();
    // Before any report starts: if this threw later, nobody would handle the rejection of that one.
    const others = query.within.path === '' ? this.#nodes.list() : [];
    const reports = new Map([[ha.self.nodeId, this.#ownReport(query)]]);
    const ask = (nodes: readonly NodeAddress[]): void => {
      for (const node of nodes) if (!reports.has(node.nodeId)) reports.set(node.nodeId, this.#ask(node, query));
    };
    if (state.role !== 'active' && state.leader) ask([state.leader]);
    if (query.within.path === '') {
      ask(others);
      ask((await Promise.all(reports.values())).find(({ isLeader }) => isLeader)?.peers ?? []);
    }
    return (await Promise.all(reports.values())).sort((a, b) => a.node.nodeId.localeCompare(b.node.nodeId));
  }

  async #ownReport(query: Query): Promise<NodeReport> {
    const { life, parts } = this.#subject;
    const leads = (): boolean => life.current !== undefined && life.ha().role === 'active';
    const led = leads();
    const evaluation = await this.#monitor.evaluate(query);
    return { ...evaluation, node: parts.ha.self, isLeader: led && leads(), peers: this.#nodes.list() };
  }

  async #ask(node: NodeAddress, query: Query): Promise<NodeReport> {
    const { clock, log } = this.#subject.parts;
    const timeout = new AbortController();
    const cancel = clock.after(DETECT_MS_MAX[query.kind] + NETWORK_MS_MAX, () => timeout.abort());
    try {
      return parseFrozen(await this.#nodes.askNode(node, CALL, encodeJson(query), timeout.signal)) as NodeReport;
    } catch (error) {
      log.debug('a node did not report its conditions', { node: node.nodeId, error });
      const failure = error instanceof ForwardError && error.code === 'unserved' ? 'older-release' : 'unreachable';
      return { node, isLeader: false, peers: [], codes: [], conditions: [], failure };
    } finally {
      cancel();
    }
  }
}
