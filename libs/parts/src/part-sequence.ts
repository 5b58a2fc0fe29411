import type { ClusterPauses } from '@coffer/core-api';
import { pauseOf } from '@coffer/core-records';
import { isPromise } from '@coffer/kernel';
import type { Log, MaybePromise } from '@coffer/kernel';
import type { BackgroundStart, MadePart } from '@coffer/core-define-part';

export interface NamedPart extends Omit<MadePart<unknown>, 'service' | 'stages'> {
  readonly name: string;
}

/**
 * The life of the parts of one unsealed node. They start and become active one after the other, and end in the reverse
 * order. The caller makes one change after the other.
 */
export class PartSequence {
  readonly #parts: readonly NamedPart[];
  readonly #log: Log;
  /** The last one first. */
  readonly #started: NamedPart[] = [];
  /** Background work that a pause has kept from starting. */
  readonly #waiting = new Set<BackgroundStart>();

  /** @param parts each after those that it needs */
  constructor(parts: readonly NamedPart[], log: Log) {
    this.#parts = parts;
    this.#log = log;
  }

  /** @throws what a part throws; `stop` ends those that have started */
  async start(): Promise<void> {
    for (const part of this.#parts) {
      await part.start();
      this.#started.unshift(part);
    }
  }

  /** The node leads. @throws what a part throws */
  async activate(effects?: ClusterPauses): Promise<void> {
    this.#waiting.clear();
    for (const part of this.#parts) {
      const active = part.activate();
      if (isPromise(active)) await active;
      for (const work of part.background ?? []) this.#waiting.add(work);
      if (this.#waiting.size > 0) await this.resume(effects);
    }
  }

  /** On the active node: starts the background work whose pause is over. @throws what a part throws */
  async resume(effects?: ClusterPauses): Promise<void> {
    for (const work of this.#waiting) {
      if (pauseOf({ effects }, work.kind)) continue;
      await work.start();
      this.#waiting.delete(work);
    }
  }

  /** It does not, or no longer. */
  deactivate(): void {
    for (const part of this.#parts.toReversed()) part.deactivate();
  }

  /** Never rejects: a part that does not stop well keeps no other from it. A node that leads may end as well. */
  async stop(): Promise<void> {
    for (const part of this.#started) await this.#end(part, () => part.deactivate());
    for (const part of this.#started.splice(0)) await this.#end(part, () => part.stop());
  }

  async #end({ name }: NamedPart, step: () => MaybePromise<void>): Promise<void> {
    try {
      await step();
    } catch (error) {
      this.#log.error('a core service did not stop cleanly', { part: name, error });
    }
  }
}
