import { DueQueue } from '@coffer/core-scheduler';
import type { OffLoop } from '@coffer/core-api';
import { trustedMs } from '@coffer/kernel';
import type { Clock, Log, Random } from '@coffer/kernel';
import type { AppliedBatch, ParsingBackend, Transactor } from '@coffer/storage';
import { isRotationDue, makingKeyPair, namedPair, rotated } from '@coffer/signed-claims';
import { putKey, rotationIndex } from './named-key-store.ts';
import { namedKeys } from './records.ts';

export interface KeyRotationDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly offLoop: OffLoop;
}

/** Gives the next pair of each key its turn when it is due, on the active node. */
export class KeyRotation {
  readonly #deps: KeyRotationDeps;
  readonly #queue: DueQueue;

  constructor(deps: KeyRotationDeps) {
    this.#deps = deps;
    const { backend: reader, clock, log } = deps;
    this.#queue = new DueQueue({
      reader,
      clock,
      log,
      index: rotationIndex,
      settle: (name, dueMs) => this.#rotate(name, dueMs),
      scheduledMsOf: async (due, dueMs) => {
        const [namespaceId = '', name = ''] = due.split('/');
        const key = await namedKeys.get(reader, namespaceId, name);
        return key && dueMs - key.rotationPeriodSeconds * 1000;
      },
      // Namespaces take turns: one may have thousands of keys that are due each minute.
      laneOf: (name) => name.slice(0, name.indexOf('/')),
      placesOf: () => 1,
    });
  }

  start(): void {
    this.#queue.start();
  }

  stop(): void {
    this.#queue.stop();
  }

  applied(batch: AppliedBatch): void {
    this.#queue.applied(batch);
  }

  async #rotate(due: string, dueMs: number): Promise<void> {
    const { backend, transactor, clock, random, offLoop } = this.#deps;
    const [namespaceId = '', name = ''] = due.split('/');
    const seen = await namedKeys.get(backend, namespaceId, name);
    // It went with its namespace.
    if (!seen) return transactor.run((tx) => tx.delete(rotationIndex.key(dueMs, due)));
    const made = await offLoop.run(makingKeyPair, [seen.algorithm]);
    const next = namedPair(made, seen.algorithm, random.uuid());
    await transactor.run(async (tx) => {
      const key = await namedKeys.get(tx, namespaceId, name);
      const nowMs = clock.nowMs();
      // Somebody may have rotated it, or changed its algorithm, meanwhile.
      if (!key || !isRotationDue(key, nowMs) || key.algorithm !== seen.algorithm) return;
      putKey(tx, namespaceId, name, rotated(key, next, nowMs, key.verificationTtlSeconds, trustedMs(clock)), key);
    });
  }
}
