import type { CancelTimer, Clock, Log } from '@coffer/kernel';

/** What follows when a template's output has changed. */
export interface Command {
  /** Equal for commands that do the same, of which one run is enough. */
  readonly key: string;
  /** Reports its own failure. */
  run(): Promise<void>;
}

/** A template, as far as the timing of commands depends on it. */
export interface Output {
  readonly target: { readonly name: string; readonly waitSecondsMax: number; readonly command?: Command | undefined };
  /** The keys of its queries. */
  readonly used: ReadonlySet<string>;
  /** Whether it was written with the latest values of those. */
  readonly isCurrent: boolean;
}

interface Pending {
  readonly command: Command;
  /** The queries of the templates that triggered it. */
  readonly used: ReadonlySet<string>;
  /** Monotonic. */
  readonly sinceMs: number;
}

/** How long a command waits for the other outputs of a change, beyond their own `wait`. */
const DELAY_MS_MAX = 10_000;

/** Holds each command back until all outputs of its change are written, such as a certificate and its key. */
export class PendingCommands {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #onDeadline: () => void;
  readonly #pending = new Map<string, Pending>();
  /** By the name of a template: the keys of commands that ran without it, and run again once it is written. */
  readonly #missed = new Map<string, Set<string>>();
  #cancel: CancelTimer | undefined;

  /** @param onDeadline is called when `next` will stop waiting */
  constructor(clock: Clock, log: Log, onDeadline: () => void) {
    this.#clock = clock;
    this.#log = log;
    this.#onDeadline = onDeadline;
  }

  get isEmpty(): boolean {
    return this.#pending.size === 0;
  }

  /** Records that a template, one of `outputs`, is up to date. */
  written({ target, used }: Output, isChanged: boolean, outputs: readonly Output[]): void {
    const missed = this.#missed.get(target.name);
    this.#missed.delete(target.name);
    if (!isChanged) return;
    for (const command of [target.command, ...commandsOf(outputs).filter(({ key }) => missed?.has(key))]) {
      if (!command) continue;
      const before = this.#pending.get(command.key) ?? { command, used, sinceMs: this.#clock.monotonicMs() };
      this.#pending.set(command.key, { ...before, used: new Set([...before.used, ...used]) });
    }
  }

  /**
   * Removes and returns the first command that can run now, in the order of the configuration.
   *
   * @param isBusy more outputs are about to be written, which any command may need
   */
  next(outputs: readonly Output[], isBusy: boolean): Command | undefined {
    this.stop();
    let delayMs = Infinity;
    for (const key of new Set([...commandsOf(outputs).map((each) => each.key), ...this.#pending.keys()])) {
      const pending = this.#pending.get(key);
      if (!pending) continue;
      const late = outputs.filter((output) => this.#waitsFor(pending, output)).map(({ target }) => target);
      const waitMs = Math.max(0, ...late.map(({ waitSecondsMax }) => waitSecondsMax * 1000));
      const leftMs = pending.sinceMs + waitMs + DELAY_MS_MAX - this.#clock.monotonicMs();
      if ((isBusy || late.length > 0) && leftMs > 0) {
        delayMs = Math.min(delayMs, leftMs);
        continue;
      }
      for (const { name } of late) {
        this.#log.warn('running a command although a template with the same secret is not rendered', {
          destination: name,
        });
        this.#missed.set(name, new Set(this.#missed.get(name)).add(key));
      }
      this.#pending.delete(key);
      return pending.command;
    }
    if (delayMs !== Infinity) this.#cancel = this.#clock.after(delayMs, this.#onDeadline);
    return undefined;
  }

  stop(): void {
    this.#cancel?.();
  }

  /** A template with a different command is for another service. */
  #waitsFor({ command: { key }, used }: Pending, { target, isCurrent, used: own }: Output): boolean {
    if (isCurrent || this.#missed.get(target.name)?.has(key)) return false;
    return (target.command?.key ?? key) === key && [...own].some((query) => used.has(query));
  }
}

const commandsOf = (outputs: readonly Output[]): readonly Command[] =>
  outputs.flatMap(({ target }) => target.command ?? []);
