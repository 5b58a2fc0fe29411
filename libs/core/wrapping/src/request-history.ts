import { hash } from 'node:crypto';
import type { EventSender, Mounts, NamespaceTree, PartContext } from '@coffer/core-api';
import { encodeJson, parseFrozen, placeOf, placeOfId } from '@coffer/core-records';
import { DueIndex, DueQueue, EMPTY } from '@coffer/core-scheduler';
import type { Transaction } from '@coffer/storage';
import type { Outcome, RequestRecord } from './request-record.ts';

export interface RequestHistoryDeps extends Pick<PartContext, 'barrier' | 'transactor' | 'clock' | 'log'> {
  readonly events: () => Pick<EventSender, 'send'>;
  readonly mounts: () => Pick<Mounts, 'live'>;
  readonly namespaces: () => Pick<NamespaceTree, 'isThere'>;
}

const KEPT_MS = 7 * 24 * 3_600_000;
/** In each namespace. By requester, so that nobody can push out the outcomes of others. */
const KEPT_PER_REQUESTER = 100;
const KEYS_PER_PAGE = 500;

export const OUTCOMES = 'sys/control-group/outcome/';
/** Storage keys are not encrypted. */
const keyOf = (accessor: string): string => placeOfId(accessor) + OUTCOMES + hash('sha256', accessor, 'base64url');
/** Both indexes name the keys of outcomes, by when they are deleted. */
const DUE = new DueIndex('sys/control-group/due/');
const byRequester = ({ held }: RequestRecord): DueIndex =>
  new DueIndex(`${placeOf(held.namespace.id)}sys/control-group/requester/${held.entityId}/`);

export const parseRecord = (bytes: Uint8Array): RequestRecord => parseFrozen(bytes) as RequestRecord;

async function remove(tx: Transaction, key: string, dueMs: number): Promise<void> {
  tx.delete(DUE.key(dueMs, key));
  const record = await tx.getParsed(key, parseRecord);
  if (!record) return;
  tx.delete(key);
  tx.delete(byRequester(record).key(dueMs, key));
}

const EVENTS = {
  rejected: 'reject',
  withdrawn: 'withdraw',
  revoked: 'revoke',
  expired: 'expire',
  started: undefined,
  run: 'run',
  failed: 'fail',
} as const;

const SYSTEM = { table: 'secret', path: 'sys/', type: 'system', accessor: '', pluginVersion: '', options: {} } as const;

/** Announces what happens to held requests, and keeps their outcomes for a while. Neither has a request's data. */
export class RequestHistory {
  /** Deletes old outcomes. It runs on the active node. */
  readonly expiry: DueQueue;
  readonly #deps: RequestHistoryDeps;
  readonly #unsubscribe: () => void;

  constructor(deps: RequestHistoryDeps) {
    const { barrier, transactor, clock, log } = deps;
    const settle = (key: string, dueMs: number): Promise<void> => transactor.run((tx) => remove(tx, key, dueMs));
    this.#deps = deps;
    this.expiry = new DueQueue({ reader: barrier, clock, log, index: DUE, settle });
    this.#unsubscribe = barrier.subscribe((batch) => this.expiry.applied(batch));
  }

  stop(): void {
    this.#unsubscribe();
    this.expiry.stop();
  }

  /** Sends the event `control-group/ACTION`. */
  async announce(
    tx: Transaction,
    action: string,
    { accessor, held }: Pick<RequestRecord, 'accessor' | 'held'>,
    { by, reason, status }: Omit<Outcome, 'status'> & { readonly status: string },
  ): Promise<void> {
    const details = {
      accessor,
      status,
      request_operation: held.operation,
      request_path: held.path,
      request_reason: held.reason ?? '',
      requester: held.clientName ?? held.entityName,
      requester_entity_id: held.entityId,
      ...(by && { actor: by.clientName, actor_entity_id: by.entityId }),
      ...(reason && { reason }),
    };
    const event = { type: `control-group/${action}`, path: 'control-group/events', modified: false, details } as const;
    await this.#deps.events().send(tx, { ...SYSTEM, namespace: held.namespace }, event);
  }

  /** In the transaction that deletes the held request. */
  async close(tx: Transaction, request: RequestRecord, outcome: Outcome): Promise<void> {
    const { accessor, held, createdMs, ttlSeconds } = request;
    const { namespaces, clock } = this.#deps;
    if (!(await namespaces().isThere(tx, held.namespace))) return;
    const [atMs, own] = [clock.nowMs(), byRequester(request)];
    const kept = await tx.keys({ from: own.prefix, to: `${own.prefix}~`, limit: KEYS_PER_PAGE });
    for (const old of kept.slice(0, 1 - KEPT_PER_REQUESTER)) await remove(tx, own.nameOf(old), own.dueMsOf(old));
    for (const index of [DUE, own]) tx.put(index.key(atMs + KEPT_MS, keyOf(accessor)), EMPTY);
    const authorizations = held.authorizations.map((given) => ({ ...given, by: undefined }));
    const emptied = { ...held, data: {}, target: undefined, dependencies: undefined, authorizations };
    await this.#put(tx, { accessor, held: emptied, createdMs, ttlSeconds, outcome: { ...outcome, atMs } });
  }

  /** Its wrapping token has expired or was revoked, which disabling or moving its mount does too. */
  closeRevoked(tx: Transaction, request: RequestRecord): Promise<void> {
    const { clock, mounts } = this.#deps;
    if (clock.nowMs() >= request.createdMs + request.ttlSeconds * 1000)
      return this.close(tx, request, { status: 'expired' });
    const isMountGoing = mounts().live(request.held.mountUuid ?? '')?.entry.tainted;
    const reason = isMountGoing ? 'its mount was disabled or moved since this request was made' : undefined;
    return this.close(tx, request, { status: 'revoked', reason });
  }

  /** See `Wrapping.finish`. */
  finish(accessor: string, error: string | undefined, isOutdated?: boolean): Promise<void> {
    return this.#deps.transactor.run(async (tx) => {
      const record = await this.find(tx, accessor);
      if (record?.outcome?.status !== 'started') return;
      const status = error === undefined ? 'run' : 'failed';
      await this.#put(tx, { ...record, outcome: { ...record.outcome, status, reason: error, isOutdated } });
    });
  }

  async find(tx: Transaction, accessor: string): Promise<RequestRecord | undefined> {
    return tx.getParsed(keyOf(accessor), parseRecord);
  }

  async #put(tx: Transaction, record: Required<RequestRecord>): Promise<void> {
    tx.put(keyOf(record.accessor), encodeJson(record));
    const action = EVENTS[record.outcome.status];
    if (action) await this.announce(tx, action, record, record.outcome);
  }
}
