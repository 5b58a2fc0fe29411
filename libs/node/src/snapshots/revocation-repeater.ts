import { REPEAT_PLAN_END_KEY, REPEAT_PLAN_PREFIX, keyPages, parseFrozen } from '@coffer/core-records';
import type { RestoreResult } from '@coffer/core-system';
import { AssertionFailure, sleep } from '@coffer/kernel';
import { PresentState, UndoneSummary, repeatRevocation } from '@coffer/rollback';
import type { RepeatFailure, StoredObject } from '@coffer/rollback';
import { StorageError } from '@coffer/storage';
import type { NodeParts } from '../node-parts.ts';
import type { ReplicationDeps } from '../replication/replication-deps.ts';
import { withTemporaryRoot } from '../seed-progress.ts';
import type { NodeServices } from '../services.ts';
import { watchRecord } from '../watched-record.ts';

const RETRY_MS = 1000;
/** After these a page is given up and logged, since the cluster would never serve again. */
const ATTEMPTS_MAX = 5;
const INTERRUPTED = 'Whether all revocations were repeated is unknown: see the log of each node.';
const AUDIT_CONDITION = 'audit-device-failing';
const AUDIT_FAILS =
  'A restored audit device fails. Repair it: the remaining revocations are then repeated, and the cluster serves. ' +
  `(condition: ${AUDIT_CONDITION})`;

/** Carries out the plan that a restore installed. It lives as long as the services of that state. */
export class RevocationRepeater {
  /** No node serves clients meanwhile. */
  isPending = false;
  stop: (() => void) | undefined;
  readonly #parts: NodeParts;
  readonly #deps: ReplicationDeps;
  readonly #services: NodeServices;
  readonly #repeated: Record<string, number> = {};
  readonly #left: UndoneSummary;
  readonly #blocked = Promise.withResolvers<string>();
  #handled = 0;
  #work: Promise<void> | undefined;

  constructor(parts: NodeParts, deps: ReplicationDeps, services: NodeServices) {
    this.#parts = parts;
    this.#deps = deps;
    this.#services = services;
    this.#left = new UndoneSummary(parts.log);
  }

  /** The condition that the plan waits for. Errors name it, since no token is accepted for `sys/conditions` yet. */
  get blockedBy(): string | undefined {
    return this.isPending && this.#services.audit.failingPaths.length > 0 ? AUDIT_CONDITION : undefined;
  }

  /** On every node, before it serves. */
  async start(): Promise<void> {
    const read = (page: Uint8Array | undefined): void => void (this.isPending = page !== undefined);
    this.stop = await watchRecord({ ...this.#parts, barrier: this.#deps.barrier }, { key: REPEAT_PLAN_END_KEY, read });
  }

  /** On a node that has become active. */
  resume(): void {
    if (this.isPending) this.#work ??= this.#run().finally(() => (this.#work = undefined));
  }

  /** Waits until this node has done the plan or cannot go on, and adds the outcome to the result of the restore. */
  async report(result: RestoreResult): Promise<RestoreResult> {
    if (!result.plan) return result;
    const obstacle = await Promise.race([this.#work, this.#blocked.promise]);
    const isKnown = this.#handled === result.plan.count;
    const complete = isKnown && result.plan.isComplete && this.#left.warning === undefined;
    const warning = [result.warning, this.#left.warning, !isKnown && (obstacle ?? INTERRUPTED)]
      .filter(Boolean)
      .join(' ');
    const notRepeated = { ...result.plan.notRepeated, ...this.#left.counts };
    const { kept } = result.plan;
    return { ...result, warning, revocations: { complete, kept, repeated: this.#repeated, not_repeated: notRepeated } };
  }

  async #run(): Promise<void> {
    const { ha, clock, log } = this.#parts;
    const { barrier, transactor } = this.#services;
    log.warn('repeating the revocations that a restore would undo: no node serves clients until that is done');
    for (let failures = 0; this.#deps.services() === this.#services && ha.state().role === 'active';) {
      try {
        let present: PresentState | undefined;
        for await (const [key = ''] of keyPages(barrier, REPEAT_PLAN_PREFIX, 1)) {
          const page = (await barrier.getParsed(key, parseFrozen)) as readonly StoredObject[];
          const causes: readonly (RepeatFailure | undefined)[] =
            failures < ATTEMPTS_MAX
              ? await this.#repeat(page, (present ??= await PresentState.of(this.#deps)))
              : page.map(() => ({ message: 'All attempts failed.' }));
          // Giving up would bring the access back as soon as the device is repaired.
          if (causes.some((cause) => cause?.code === 'audit-failed')) {
            this.#blocked.resolve(AUDIT_FAILS);
            throw new StorageError('deadline', AUDIT_FAILS);
          }
          await transactor.run((tx) => tx.delete(key));
          page.forEach((object, at) => this.#record(object, causes[at]?.message));
          failures = 0;
        }
        return log.warn('finished repeating revocations');
      } catch (error) {
        if (error instanceof AssertionFailure) throw error;
        if (!(error instanceof StorageError) || error.code === 'corrupt') failures++;
        log.error('failed to repeat revocations: the active node tries again', { error });
        await sleep(clock, RETRY_MS);
      }
    }
  }

  /** @returns for each object, why it is not withdrawn */
  #repeat(page: readonly StoredObject[], present: PresentState): Promise<(RepeatFailure | undefined)[]> {
    const { ha, clock, random, log } = this.#parts;
    const services = this.#services;
    // It has no replication gate: secondaries have diverged from a restored state, and would confirm nothing.
    const node = {
      initialized: () => true,
      services: () => services,
      sealedRouter: services.router,
      ha: () => ha.state(),
      haChange: (waitMs: number) => sleep(clock, waitMs),
    };
    return withTemporaryRoot(services, 'repeat-revocations', async (token) => {
      const repeat = (object: StoredObject): Promise<RepeatFailure | undefined> =>
        repeatRevocation(object, { node, clock, random, log, present, token });
      // Only revocations can share commits. Those that got in each other's way follow one by one, with the rest.
      const isDone = await Promise.all(page.map(async (one) => one.change === 'revoked' && !(await repeat(one))));
      const reasons = [];
      for (const [at, object] of page.entries()) reasons.push(isDone[at] ? undefined : await repeat(object));
      return reasons;
    });
  }

  #record(object: StoredObject, reason: string | undefined): void {
    const { change, type, namespace, mount, name, details } = object;
    this.#handled++;
    if (reason !== undefined) return this.#left.add({ ...object, details: { ...details, reason } }, object);
    const kind = `${change} ${type}`;
    this.#repeated[kind] = (this.#repeated[kind] ?? 0) + 1;
    this.#parts.log.info('repeated a withdrawal of access', { kind, mount: namespace + mount, object: name });
  }
}
