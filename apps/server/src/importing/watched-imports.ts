import { rm, statfs } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import type {
  ImportJobs,
  ImportPerson,
  ImportRunOptions,
  ImportServer,
  ImportState,
  ImportStatus,
} from '@coffer/core-system';
import { isWindows, wipe } from '@coffer/kernel';
import type { Clock, Secret } from '@coffer/kernel';
import { RequestError, badRequest, invalidField } from '@coffer/sdk';
import type { BodyStream } from '@coffer/sdk';
import { ImportWork } from './import-work.ts';
import type { ImportMeans } from './import-work.ts';
import type { ImportNews, ImportOrder } from './messages.ts';
import type { ApiFront } from './own-api.ts';

/** A snapshot may take up this part of what is free on the disk. */
const PART_OF_FREE_SPACE = 1 / 3;
/** How long keys wait for a person, in milliseconds. */
const WAIT_MS_MAX = 3_600_000;

const NONE: ImportStatus = { state: 'none', parts: [], results: [] };
const OVER: ReadonlySet<ImportState> = new Set(['none', 'done', 'verified', 'failed']);
const WAITING: ReadonlySet<ImportState> = new Set(['locked', 'ready']);

/** What is taken from an import: in specs, no process is started. */
type StartWork = (
  means: ImportMeans,
  person: ImportPerson,
  heard: (news: ImportNews) => void,
) => Pick<ImportWork, keyof ImportWork>;

export interface WatchedImportsDeps extends Omit<ImportMeans, 'front'> {
  readonly clock: Clock;
  readonly start?: StartWork;
}

/** The import that people watch, on the active node. */
export class WatchedImports implements ImportJobs {
  readonly #deps: WatchedImportsDeps;
  readonly #start: StartWork;
  #front: ApiFront | undefined;
  #status = NONE;
  #work: ReturnType<StartWork> | undefined;
  /** Resolves when the source is open, or never will be. */
  #opened = Promise.withResolvers<void>();
  #stopWaiting: (() => void) | undefined;
  /** Resolves when earlier imports have left the folder. */
  #cleared: Promise<unknown>;

  constructor(deps: WatchedImportsDeps) {
    this.#deps = deps;
    this.#start = deps.start ?? ((...args) => new ImportWork(...args));
    // What a node that was killed has left.
    this.#cleared = rm(deps.folder, { recursive: true, force: true }).catch((error: unknown) =>
      deps.log.warn('failed to remove the files of an earlier import', { error }),
    );
  }

  /** The API that imports ask; until it is known there are none. */
  connect(front: ApiFront): void {
    this.#front = front;
  }

  status(): ImportStatus {
    return this.#status;
  }

  async openSnapshot(archive: BodyStream, person: ImportPerson): Promise<void> {
    const { folder } = this.#deps;
    const work = await this.#begin('snapshot', person, async (api) => {
      const { bavail, bsize } = await statfs(folder);
      return { kind: 'snapshot', api, folder, stateBytesMax: Math.floor(bavail * bsize * PART_OF_FREE_SPACE) };
    });
    const opened = this.#opened.promise;
    await this.#send(archive, work);
    await opened;
    if (this.#work !== work) throw badRequest(this.#status.error ?? 'the import was stopped');
  }

  async #send(archive: BodyStream, work: ReturnType<StartWork>): Promise<void> {
    let receivedBytes = 0;
    const count = async function* (this: WatchedImports): AsyncGenerator<Uint8Array> {
      try {
        for await (const piece of archive) {
          receivedBytes += piece.length;
          if (this.#work === work) this.#status = { ...this.#status, receivedBytes };
          yield piece;
        }
      } catch (error) {
        this.#hear(work, { kind: 'failed', error: `the ${this.#status.source ?? 'file'} upload is incomplete` });
        throw error;
      }
    };
    try {
      if (work.archive) await pipeline(count.call(this), work.archive);
    } catch (error) {
      // The process has closed its end, and says why.
      this.#deps.log.debug('the archive of an import was not read to its end', { error });
    }
  }

  async openServer({ address, token, caCert }: ImportServer, person: ImportPerson): Promise<void> {
    await this.#begin(address, person, (api) => ({ kind: 'server', api, address, token: token.reveal(), caCert }));
  }

  async verifyServer({ address, token, caCert }: ImportServer, person: ImportPerson): Promise<void> {
    const order = (api: string): ImportOrder => ({ kind: 'verify', api, address, token: token.reveal(), caCert });
    await this.#begin(address, person, order, 'verifying');
  }

  async verifyAuditLog(log: BodyStream, person: ImportPerson): Promise<void> {
    const work = await this.#begin('audit log', person, (api) => ({ kind: 'audit-log', api }), 'verifying');
    const ended = this.#opened.promise;
    await this.#send(log, work);
    await ended;
    if (this.#status.state !== 'verified') throw badRequest(this.#status.error ?? 'the verification was stopped');
  }

  /** @param orderFor makes the first order, for a socket of the API @throws RequestError */
  async #begin(
    source: string,
    person: ImportPerson,
    orderFor: (api: string) => ImportOrder | Promise<ImportOrder>,
    first: ImportState = 'reading',
  ): Promise<ReturnType<StartWork>> {
    if (isWindows) throw badRequest('a server on Windows cannot run imports: run "coffer operator import" instead');
    const { state, begunBy } = this.#status;
    if (!OVER.has(state))
      throw badRequest(`an import started by ${begunBy ?? 'another user'} is running: stop it first`);
    if (!this.#front) throw new RequestError('standby');
    const { clock, log } = this.#deps;
    const work = this.#start({ ...this.#deps, front: this.#front }, person, (news) => this.#hear(work, news));
    this.#work = work;
    this.#opened = Promise.withResolvers();
    this.#status = { ...NONE, state: first, source, begunMs: clock.nowMs(), begunBy: person.displayName };
    if (first === 'verifying') this.#status = { ...this.#status, isVerification: true };
    log.info(first === 'verifying' ? 'import verification started' : 'import started', {
      source,
      by: person.displayName,
    });
    try {
      await this.#cleared;
      const order = this.#work === work && (await orderFor(await work.open()));
      if (order && this.#work === work) {
        work.tell(order);
        return work;
      }
    } catch (error) {
      this.#hear(work, { kind: 'failed', error: 'this node cannot run the import: see its log' });
      throw error;
    }
    throw badRequest('the import was stopped');
  }

  unlock(keys: readonly Secret<Uint8Array>[]): void {
    const { state, keysNeeded = 0 } = this.#status;
    if (state !== 'locked') throw badRequest('no snapshot is waiting for unseal keys');
    if (keys.length < keysNeeded)
      throw invalidField('keys', `expected ${String(keysNeeded)} unseal keys, got ${String(keys.length)}`);
    const bytes = keys.map((key) => key.reveal());
    this.#work?.tell({ kind: 'keys', keys: bytes });
    for (const each of bytes) wipe(each);
    this.#enter('reading');
  }

  run(person: ImportPerson, options: ImportRunOptions): void {
    if (this.#status.state !== 'ready') throw badRequest('the import report is not ready');
    if (this.#work) this.#work.person = person;
    this.#work?.tell({ kind: 'run', ...options });
    if (!options.dryRun)
      this.#deps.log.info('import is writing data', { source: this.#status.source, by: person.displayName });
    this.#enter('running', { results: [], isDryRun: options.dryRun });
  }

  stop(): void {
    if (!OVER.has(this.#status.state)) this.#deps.log.info('import stopped', { source: this.#status.source });
    this.#end();
    this.#status = NONE;
  }

  #hear(work: ReturnType<StartWork>, news: ImportNews): void {
    // The last words of one that is over.
    if (this.#work !== work) return;
    const { parts, results } = this.#status;
    switch (news.kind) {
      case 'locked': {
        const { keysNeeded, error } = news;
        this.#enter('locked', { keysNeeded, ...(error === undefined ? {} : { error }) });
        this.#opened.resolve();
        break;
      }
      case 'part':
        this.#status = { ...this.#status, parts: [...parts, news.part] };
        break;
      case 'current':
        this.#status = { ...this.#status, current: { name: news.name, count: news.count } };
        break;
      case 'result':
        this.#status = { ...this.#status, results: [...results, news.result] };
        break;
      case 'failed':
        this.#deps.log.warn('import failed', { error: news.error, trace: news.trace });
        this.#enter('failed', { error: news.error });
        this.#end();
        break;
      case 'done':
        this.#deps.log.info('import finished', { source: this.#status.source });
        this.#enter('done');
        this.#end();
        break;
      case 'verified':
        this.#enter('verified', { verification: news.verification });
        this.#end();
        break;
      default:
        this.#enter(news.kind);
    }
  }

  #enter(state: ImportState, more: Partial<ImportStatus> = {}): void {
    const { error, current, ...kept } = this.#status;
    void [error, current];
    this.#status = { ...kept, state, ...more };
    this.#stopWaiting?.();
    this.#stopWaiting = WAITING.has(state) ? this.#deps.clock.after(WAIT_MS_MAX, () => this.stop()) : undefined;
  }

  #end(): void {
    this.#stopWaiting?.();
    this.#stopWaiting = undefined;
    this.#cleared = Promise.all([this.#cleared, this.#work?.end()]);
    this.#work = undefined;
    this.#opened.resolve();
  }
}
