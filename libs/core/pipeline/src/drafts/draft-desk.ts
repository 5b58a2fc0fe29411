import { AssertionFailure } from '@coffer/kernel';
import type { Request } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import { newestState } from '../answer-again.ts';
import type { Rendered } from '../outcome.ts';
import { isPassing } from '../passing.ts';
import type { RequestObserver } from '../request-observer.ts';
import type { RequestsInFlight } from '../requests-in-flight.ts';
import type { StageContext } from '../stage.ts';
import type { Draft } from './drafter.ts';
import type { Licence } from './licence.ts';
import { keysReadFor, writeDrafts } from './write-drafts.ts';
import type { WrittenDraft } from './write-drafts.ts';

/** A draft, and where its request came from. */
export interface Drafted extends Draft {
  readonly remotePort: number;
}

/** What became of drafts. Of those that are not named nothing was written: they have to go the whole way. */
export interface Settled<D> {
  readonly answered: readonly D[];
  /** For each of them. It has a body only where the commit has failed; else each has its own. */
  readonly rendered: Rendered;
}

export interface DraftDeskDeps extends Pick<StageContext, 'node' | 'clock' | 'log'> {
  readonly inFlight: RequestsInFlight;
  readonly observer: RequestObserver | undefined;
  /** What clients are told of a failure. It is logged, too. */
  readonly failed: (request: Request, error: unknown) => Rendered;
}

/**
 * The main thread's part of writes that other threads draft (docs/design/drafts.md). It refuses no client: where
 * anything is unusual it writes nothing, and the request goes the whole way.
 */
export class DraftDesk {
  readonly #deps: DraftDeskDeps;

  constructor(deps: DraftDeskDeps) {
    this.#deps = deps;
  }

  /** Lets threads find the records for a draft. @param rest see `DraftOrder` */
  share(licence: Licence, rest: string): void {
    if (this.#holds(licence)) this.#share(licence, keysReadFor(licence, rest));
  }

  /** Where it fails, the thread finds nothing. The whole way then meets the same failure, and tells it. */
  #share({ services, terms }: Licence, keys: readonly string[]): void {
    try {
      for (const key of keys) services.records.share(key, terms.key.term);
    } catch (error) {
      if (error instanceof AssertionFailure) throw error;
      this.#deps.log.debug('a record is not shared with reader threads', { error });
    }
  }

  /**
   * Commits, as one batch, those drafts that are allowed and whose records have not changed. Never rejects, but for
   * broken invariants.
   */
  async commit<D extends Drafted>(licence: Licence, drafts: readonly D[]): Promise<Settled<D>> {
    const { clock, inFlight, observer } = this.#deps;
    const [nowMs, begunMs] = [clock.nowMs(), clock.monotonicMs()];
    const flights = drafts.map((draft) => inFlight.add(() => requestOf(licence, draft), nowMs));
    const settled = await this.#settle(licence, drafts);
    for (const flight of flights) inFlight.remove(flight);
    const [{ status }, times, mount] = [settled.rendered, settled.answered.length, licence.route.mount.entry];
    const tookMs = clock.monotonicMs() - begunMs;
    if (times > 0) observer?.answeredAlike({ mount, operation: 'update', status, byReaders: true, times, tookMs });
    return settled;
  }

  async #settle<D extends Drafted>(licence: Licence, drafts: readonly D[]): Promise<Settled<D>> {
    const { services, headers, terms } = licence;
    const { barrier, stateTokens } = services;
    const rendered: Rendered = { status: terms.status, headers, body: undefined };
    // Those that the store has got, or is about to get.
    const handed = { written: [] as readonly WrittenDraft<D>[] };
    const answered = (): D[] => handed.written.map(({ draft }) => draft);
    try {
      await this.#write(licence, drafts, handed);
    } catch (error) {
      if (error instanceof AssertionFailure) throw error;
      const failures = (isUndone(error) ? [] : answered()).map((draft) =>
        this.#deps.failed(requestOf(licence, draft), error),
      );
      return failures[0] ? { answered: answered(), rendered: failures[0] } : { answered: [], rendered };
    }
    // The next write of a secret finds it.
    for (const { changed } of handed.written) this.#share(licence, changed);
    const index = stateTokens.issue(barrier.appliedIndex());
    return { answered: answered(), rendered: { ...rendered, headers: { ...headers, 'x-vault-index': index } } };
  }

  async #write<D extends Draft>(
    licence: Licence,
    drafts: readonly D[],
    handed: { written: readonly WrittenDraft<D>[] },
  ): Promise<void> {
    const { services, route } = licence;
    const ha = this.#deps.node.ha();
    if (ha.role !== 'active' || !this.#holds(licence)) return;
    // As on the whole way: see assumed-lead.ts.
    if (services.barrier.epochForWrite?.(drafts.length) !== ha.epoch && !(await newestState(services))) return;
    const { gate } = route.mount;
    gate?.enter();
    try {
      await services.transactor.run(async (transaction) => {
        handed.written = [];
        const written = await writeDrafts(transaction, licence, drafts);
        // Last: the state may have changed while the rest was read.
        if (transaction.epoch !== ha.epoch || !this.#holds(licence))
          throw new StorageError('epoch-lost', 'the licence has ended; nothing was written');
        handed.written = written;
      });
    } finally {
      gate?.leave();
    }
  }

  #holds({ services, basis }: Licence): boolean {
    const { node } = this.#deps;
    return node.services() === services && !node.replacing?.() && services.answers.holds(basis);
  }
}

/** As far as the main thread knows it. */
function requestOf({ request, base }: Licence, { requestId: id, rest, remotePort }: Drafted): Request {
  return { ...request, id, path: base + rest, connection: { ...request.connection, remotePort } };
}

/** Whether nothing was written, and each request may do better by itself. */
const isUndone = (error: unknown): boolean =>
  isPassing(error) || (error instanceof StorageError && (error.code === 'too-large' || error.code === 'conflict'));
