import { isDeepStrictEqual } from 'node:util';
import type { CancelTimer, Clock } from '@coffer/kernel';
import { loginSemaphore } from '@coffer/sdk';
import type { Asker, Request, Semaphore } from '@coffer/sdk';
import { OUT_OF_TIME, beforeDeadline } from './before-deadline.ts';
import { Directory } from './directory.ts';
import type { DirectorySettings } from './directory-fields.ts';
import { DownServers } from './down-servers.ts';

/** Connections at a time. */
const CONNECTIONS_MAX = 32;
/** How long a connection is kept that nobody uses: firewalls forget them sooner or later, and tell nobody. */
const IDLE_MS = 15_000;

/** @param signal is aborted when the client goes away, or its time is nearly over */
type Work<T> = (directory: Directory, signal: AbortSignal) => Promise<T>;

interface Idle {
  readonly directory: Directory;
  readonly settings: DirectorySettings;
  readonly cancel: CancelTimer;
}

/**
 * Connections to the directory of a mount. One user after the other gets each, since a connection asks as its last
 * bind.
 */
export class DirectoryPool {
  readonly #clock: Clock;
  #idle: Idle[] = [];
  readonly #down: DownServers;
  readonly #semaphore: Semaphore;
  #isClosed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#semaphore = loginSemaphore(clock, CONNECTIONS_MAX);
    this.#down = new DownServers(clock);
  }

  /**
   * Lends a connection, which is whoever's it was before until `work` binds.
   *
   * @throws what `work` throws; DirectoryError where no server lets it; RequestError 503 where too many wait
   */
  use<T>(settings: DirectorySettings, client: Asker & Partial<Pick<Request, 'deadlineMs'>>, work: Work<T>): Promise<T> {
    // Those who are connected wait no longer for an answer either.
    return this.#semaphore.run(
      client,
      () =>
        beforeDeadline(this.#clock, client, async (signal) => {
          const kept = this.#kept(settings);
          if (kept) {
            try {
              return await this.#lend(kept, settings, signal, work);
            } catch (error) {
              // The server closed it while it was not used, and has heard nothing of this.
              if (!kept.wasStale) throw error;
            }
          }
          return this.#lend(await Directory.connect(settings, signal, this.#down), settings, signal, work);
        }),
      { waitMsMax: settings.requestTimeoutSeconds * 1000 },
    );
  }

  /** Ends the connections that nobody uses, and each of the others after its use. */
  close(): void {
    this.#isClosed = true;
    for (const { directory, cancel } of this.#idle.splice(0)) {
      cancel();
      directory.close();
    }
  }

  async #lend<T>(directory: Directory, settings: DirectorySettings, signal: AbortSignal, work: Work<T>): Promise<T> {
    const leave = directory.follow(signal);
    try {
      return await work(directory, signal);
    } finally {
      leave();
      if (this.#isClosed) directory.close();
      else if (directory.isOpen) this.#keep(directory, settings);
      else if (!signal.aborted || signal.reason === OUT_OF_TIME) this.#down.note(directory.url);
    }
  }

  /** The connection that was used last: the others become idle for longer, and end. */
  #kept(settings: DirectorySettings): Directory | undefined {
    for (let kept = this.#idle.pop(); kept; kept = this.#idle.pop()) {
      kept.cancel();
      if (kept.directory.isOpen && isDeepStrictEqual(kept.settings, settings)) return kept.directory;
      kept.directory.close();
    }
    return undefined;
  }

  #keep(directory: Directory, settings: DirectorySettings): void {
    const cancel = this.#clock.after(IDLE_MS, () => {
      this.#idle = this.#idle.filter((idle) => idle.directory !== directory);
      directory.close();
    });
    this.#idle.push({ directory, settings, cancel });
  }
}
