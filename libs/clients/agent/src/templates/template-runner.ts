import { TemplateError } from '@coffer/go-template';
import { Backoff, SerialQueue, inParallel } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import type { TemplateSettings } from '../config/agent-config.ts';
import { SecretStore } from '../secrets/secret-store.ts';
import type { AgentWorld } from '../world.ts';
import type { AgentTemplate } from './agent-template.ts';
import { PendingCommands } from './pending-commands.ts';
import type { Command } from './pending-commands.ts';

/** Something that is made by a template: a file, or a variable. */
export interface Rendered {
  /** For the log. */
  readonly name: string;
  readonly template: AgentTemplate;
  /** How long further changes are waited for, after each one. */
  readonly waitSeconds: number;
  /** And after the first of them. */
  readonly waitSecondsMax: number;
  readonly command?: Command | undefined;
  /** Takes another text. Rejects where it cannot be used now: it is tried again. @returns whether it differed */
  take(text: string): Promise<boolean>;
}

/** What the runner tells of. */
export interface RunnerEvents {
  readonly refused: (token: string) => void;
  /** All templates have been taken once, and their commands have run. */
  readonly allDone: () => void;
  /** A secret, or a template, failed for good as the settings see it. */
  readonly gaveUp: (error: Error) => void;
}

interface Entry {
  readonly target: Rendered;
  used: Set<string>;
  isDone: boolean;
  isCurrent: boolean;
  /** The next pass renders it. */
  isDue: boolean;
  readonly mistakes: Backoff;
  /** Ends a wait for further changes. */
  cancel: (() => void) | undefined;
  /** When the wait is over at the latest, in milliseconds of the monotonic clock. */
  lastMs: number | undefined;
}

const RETRY_MS = 5000;
const MISTAKE_RETRY_MS_MAX = 60_000;

/**
 * Renders templates as soon as their secrets are there, and again when one of them changes. It works in passes: each
 * renders the templates that are due, writes them concurrently, and then runs each distinct command once.
 */
export class TemplateRunner {
  readonly #world: AgentWorld;
  readonly #log: Log;
  readonly #store: SecretStore;
  readonly #events: RunnerEvents;
  readonly #settings: TemplateSettings;
  readonly #commands: PendingCommands;
  #entries: readonly Entry[] = [];
  /** One pass at a time: no file changes while a command runs. */
  readonly #work = new SerialQueue();
  #cancelPass: (() => void) | undefined;
  #isStopped = false;

  constructor(settings: TemplateSettings, world: AgentWorld, events: RunnerEvents) {
    this.#world = world;
    this.#settings = settings;
    this.#log = world.log.named('template');
    this.#events = events;
    this.#commands = new PendingCommands(world.clock, this.#log, () => this.#requestPass());
    this.#store = new SecretStore(world, settings, {
      changed: (key) => this.#changed(key),
      settled: () => this.#requestPass(),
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
      isCurrent: false,
      isDue: false,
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
    this.#isStopped = true;
    this.#cancelPass?.();
    this.#commands.stop();
    this.#store.stop();
  }

  /** After `stop`: finishes the pass and its commands, which the next start would skip, finding the files unchanged. */
  async drain(): Promise<void> {
    await this.#work.drain();
    await this.#runCommands();
    this.#commands.stop();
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
    if (this.#isStopped) return;
    const makeDue = (): void => {
      entry.cancel = undefined;
      entry.lastMs = undefined;
      entry.isDue = true;
      this.#requestPass();
    };
    entry.isCurrent = false;
    entry.cancel?.();
    if (delayMs === 0) makeDue();
    else entry.cancel = this.#world.clock.after(delayMs, makeDue);
  }

  #requestPass(): void {
    if (this.#isStopped) return;
    this.#cancelPass ??= this.#world.clock.after(0, () => {
      void this.#work.take(() => this.#pass());
    });
  }

  async #pass(): Promise<void> {
    this.#cancelPass = undefined;
    if (this.#isStopped) return;
    // Rendered without a pause, so that all see the same values.
    const rendered = this.#entries.filter(({ isDue }) => isDue).map((entry) => ({ entry, text: this.#render(entry) }));
    this.#store.keepOnly(new Set(this.#entries.flatMap(({ used }) => [...used])));
    await inParallel(rendered, async ({ entry, text }) => {
      if (text !== undefined) await this.#write(entry, text);
    });
    await this.#runCommands();
    if (this.#commands.isEmpty && this.#entries.every(({ isDone }) => isDone)) this.#events.allDone();
  }

  /** @returns undefined while a secret is missing, and after a failure */
  #render(entry: Entry): string | undefined {
    entry.isDue = false;
    try {
      const { text, used } = entry.target.template.render((query) => {
        // A template that fails is tried again when one of these changes.
        entry.used.add(query.key);
        return this.#store.look(query);
      });
      entry.used = new Set(used);
      return text;
    } catch (error) {
      this.#failed(entry, error);
      return undefined;
    }
  }

  async #write(entry: Entry, text: string): Promise<void> {
    try {
      this.#commands.written(entry, await entry.target.take(text), this.#entries);
      entry.isDone = true;
      entry.isCurrent = !entry.isDue && !entry.cancel;
      entry.mistakes.reset();
    } catch (error) {
      this.#failed(entry, error);
    }
  }

  async #runCommands(): Promise<void> {
    for (;;) {
      const isBusy = !this.#isStopped && (this.#store.isFetching || this.#entries.some(({ isDue }) => isDue));
      const command = this.#commands.next(this.#entries, isBusy);
      if (!command) return;
      await command.run();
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
