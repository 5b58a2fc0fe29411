import { TemplateError } from '@coffer/go-template';
import type { Log } from '@coffer/kernel';
import { Backoff } from '../backoff.ts';
import type { TemplateSettings } from '../config/agent-config.ts';
import { SecretStore } from '../secrets/secret-store.ts';
import type { AgentWorld } from '../world.ts';
import type { AgentTemplate } from './agent-template.ts';

/** Something that is made by a template: a file, or a variable. */
export interface Rendered {
  /** For the log. */
  readonly name: string;
  readonly template: AgentTemplate;
  /** How long further changes are waited for, after each one. */
  readonly waitSeconds: number;
  /** And after the first of them. */
  readonly waitSecondsMax: number;
  /** Takes another text. Rejects where it cannot be used now: it is tried again. */
  take(text: string): Promise<void>;
}

/** What the runner tells of. */
export interface RunnerEvents {
  readonly refused: (token: string) => void;
  /** All templates have been taken once. */
  readonly allDone: () => void;
  /** A secret, or a template, failed for good as the settings see it. */
  readonly gaveUp: (error: Error) => void;
}

interface Entry {
  readonly target: Rendered;
  used: Set<string>;
  isDone: boolean;
  readonly mistakes: Backoff;
  /** Ends a wait for further changes. */
  cancel: (() => void) | undefined;
  /** When the wait is over at the latest, in milliseconds of the monotonic clock. */
  lastMs: number | undefined;
}

const RETRY_MS = 5000;
const MISTAKE_RETRY_MS_MAX = 60_000;

/** Renders templates as soon as their secrets are there, and again when one of them changes. */
export class TemplateRunner {
  readonly #world: AgentWorld;
  readonly #log: Log;
  readonly #store: SecretStore;
  readonly #events: RunnerEvents;
  readonly #settings: TemplateSettings;
  #entries: readonly Entry[] = [];
  /** One at a time: a command may rely on the files of before. */
  #work = Promise.resolve();

  constructor(settings: TemplateSettings, world: AgentWorld, events: RunnerEvents) {
    this.#world = world;
    this.#settings = settings;
    this.#log = world.log.named('template');
    this.#events = events;
    this.#store = new SecretStore(world, settings, {
      changed: (key) => this.#changed(key),
      refused: events.refused,
      gaveUp: (error) => {
        if (settings.exitsOnRetryFailure) events.gaveUp(error);
      },
    });
  }

  /** Puts templates in the place of those of before. Secrets that both use keep their leases. */
  use(targets: readonly Rendered[]): void {
    for (const { cancel } of this.#entries) cancel?.();
    const usedBefore = new Map(this.#entries.map(({ target, used }) => [target.name, used]));
    this.#entries = targets.map((target) => ({
      target,
      used: new Set(usedBefore.get(target.name)),
      isDone: false,
      mistakes: new Backoff(RETRY_MS, MISTAKE_RETRY_MS_MAX, this.#world.random),
      cancel: undefined,
      lastMs: undefined,
    }));
  }

  /** Secrets are asked for with this token from now on. */
  useToken(token: string): void {
    this.#store.useToken(token);
    for (const entry of this.#entries) if (!entry.isDone) this.#schedule(entry, 0);
  }

  /** See `SecretStore.refresh`. */
  refresh(paths?: readonly string[]): void {
    this.#store.refresh(paths);
  }

  stop(): void {
    for (const { cancel } of this.#entries) cancel?.();
    this.#store.stop();
  }

  #changed(key: string): void {
    for (const entry of this.#entries) if (entry.used.has(key)) this.#schedule(entry, this.#waitMs(entry));
  }

  #waitMs(entry: Entry): number {
    const { waitSeconds, waitSecondsMax } = entry.target;
    if (!entry.isDone) return 0;
    const nowMs = this.#world.clock.monotonicMs();
    entry.lastMs ??= nowMs + waitSecondsMax * 1000;
    return Math.min(waitSeconds * 1000, Math.max(entry.lastMs - nowMs, 0));
  }

  #schedule(entry: Entry, delayMs: number): void {
    entry.cancel?.();
    entry.cancel = this.#world.clock.after(delayMs, () => {
      entry.cancel = undefined;
      entry.lastMs = undefined;
      this.#work = this.#work.then(() => this.#render(entry));
    });
  }

  async #render(entry: Entry): Promise<void> {
    if (!this.#entries.includes(entry)) return;
    const { target } = entry;
    try {
      const { text, used } = target.template.render((query) => {
        // A template that fails is tried again when one of these changes.
        entry.used.add(query.key);
        return this.#store.look(query);
      });
      entry.used = new Set(used);
      this.#store.keepOnly(new Set(this.#entries.flatMap((one) => [...one.used])));
      if (text === undefined) return;
      await target.take(text);
      entry.isDone = true;
      entry.mistakes.succeeded();
      if (this.#entries.every(({ isDone }) => isDone)) this.#events.allDone();
    } catch (error) {
      this.#failed(entry, error);
    }
  }

  /** The old file stays. */
  #failed(entry: Entry, error: unknown): void {
    if (!(error instanceof Error)) throw error;
    const isMistake = error instanceof TemplateError;
    if (!isMistake && !('syscall' in error)) throw error;
    this.#log.error('failed to render a template; the previous output is unchanged', {
      destination: entry.target.name,
      error,
    });
    if (isMistake && this.#settings.exitsOnRetryFailure && !entry.target.template.toleratesErrors)
      this.#events.gaveUp(error);
    // What looks like a mistake may pass, too: `writeToFile` and `plugin` fail as their disk or their service does.
    else if (!entry.cancel) this.#schedule(entry, isMistake ? entry.mistakes.next() : RETRY_MS);
  }
}
