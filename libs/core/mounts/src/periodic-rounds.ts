import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { callEngine, faultOf } from '@coffer/core-engine-host';
import { pauseOf, workOfPeriodic } from '@coffer/core-records';
import type { LiveMount, Meter, PauseSources } from '@coffer/core-api';

const ROUND_MS = 60_000;
const PERIODIC_MS_MAX = 5 * 60_000;

/**
 * On the active node, about once a minute: calls the engines' `periodic`. Each mount has rounds of its own: one that is
 * still in its last round misses the next.
 */
export class PeriodicRounds {
  readonly #clock: Clock;
  readonly #sources: PauseSources;
  readonly #log: Log;
  readonly #meter: Meter | undefined;
  readonly #mounts: () => readonly LiveMount[];
  #cancel: CancelTimer | undefined;
  /** Ends with the lead. */
  #lead = new AbortController();
  /** Uuids of the mounts whose round is under way. */
  readonly #underWay = new Set<string>();

  constructor(
    deps: PauseSources & { readonly clock: Clock; readonly log: Log; readonly meter?: Meter },
    mounts: () => readonly LiveMount[],
  ) {
    this.#clock = deps.clock;
    this.#sources = deps;
    this.#log = deps.log.named('rounds');
    this.#meter = deps.meter;
    this.#mounts = mounts;
  }

  start(): void {
    this.stop();
    this.#lead = new AbortController();
    this.#cancel = this.#clock.every(ROUND_MS, () => this.#round());
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#lead.abort(new Error('this node is no longer the active node'));
  }

  #round(): void {
    for (const mount of this.#mounts()) {
      const { type, unavailable, starting, entry } = mount;
      // Built-in engines change other systems only in tasks. What an external plugin does is unknown.
      const subject = { entry, isRestored: entry.external !== undefined };
      if (pauseOf(this.#sources, workOfPeriodic(type), subject)) continue;
      if (type.periodic && unavailable === undefined && !starting && !this.#underWay.has(entry.uuid))
        void this.#visit(mount);
    }
  }

  async #visit(mount: LiveMount): Promise<void> {
    const { uuid, namespace } = mount.entry;
    const begunMs = this.#clock.monotonicMs();
    const { signal } = this.#lead;
    this.#underWay.add(uuid);
    try {
      await visitMount(mount, this.#clock, signal);
    } catch (error) {
      if (!signal.aborted)
        this.#log.warn('periodic task of a mount failed; retrying', faultOf(mount, 'periodic', error));
    } finally {
      this.#underWay.delete(uuid);
      const tookMs = this.#clock.monotonicMs() - begunMs;
      this.#meter?.took('rollback.attempt.{mount}', tookMs, { mount: namespace.path + mount.prefix });
    }
  }
}

/**
 * What one mount does in a round.
 *
 * @param lead ends with the lead of this node
 * @throws what the engine throws; EngineOverdue
 */
export async function visitMount(mount: LiveMount, clock: Clock, lead: AbortSignal): Promise<void> {
  const { type, engine, context } = mount;
  if (!type.periodic) return;
  const call = { hook: 'periodic', limitMs: PERIODIC_MS_MAX, until: [lead, context.signal] };
  await callEngine(mount, clock, call, (signal) => type.periodic?.(engine, signal));
}
