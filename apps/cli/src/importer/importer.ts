import { ANSWER_BYTES_MAX, ApiClient } from '@coffer/api-client';
import type { ClientSettings } from '@coffer/api-client';
import {
  SnapshotSource,
  SourceError,
  auditReport,
  compareServers,
  comparisonReport,
  evaluateAuditLog,
  openImport,
  worstResult,
} from '@coffer/import';
import type { Import, ImportSource, NamedResult, VerificationReport } from '@coffer/import';
import { assert, wipe } from '@coffer/kernel';
import type { ImportNews, ImportOrder, ImportOrigin } from '@coffer/server/import-messages';
import { changesInSource, changesReport } from '../commands/operator/changed-objects.ts';
import { withScratchServer } from '../commands/operator/scratch-server.ts';
import { boundedReport, boundedText, boundedVerification } from './bounded-report.ts';
import { explainFault } from './explain-fault.ts';

/** How long either server may take to answer, in milliseconds. */
const ANSWER_MS_MAX = 60_000;
/** A list of all tokens of a large server has so many times the length of the longest secret. */
const SOURCE_ANSWER_BYTES_MAX = 8 * ANSWER_BYTES_MAX;
/** After so many things of a part, the server hears how far it is. */
const TOLD_EACH = 25;
/** Refusals that are shown of each part. */
const SHOWN_MAX = 20;

const SETTINGS: Omit<ClientSettings, 'address'> = {
  skipVerify: false,
  timeoutMs: ANSWER_MS_MAX,
  retriesMax: 2,
};

type RunOrder = Extract<ImportOrder, { kind: 'run' }>;

const sourceClient = ({ address, token, caCert }: Extract<ImportOrigin, { address: string }>): ApiClient =>
  new ApiClient({ ...SETTINGS, address, token, caCertPem: caCert, answerBytesMax: SOURCE_ANSWER_BYTES_MAX });

/** Does one import, step by step, as the server tells it. */
export class Importer {
  readonly #archive: AsyncIterable<Uint8Array>;
  readonly #tell: (news: ImportNews) => Promise<void>;
  #keys = Promise.withResolvers<readonly Uint8Array[]>();
  #isSurveyed = false;
  #mayRun = Promise.withResolvers<RunOrder>();

  constructor(archive: AsyncIterable<Uint8Array>, tell: (news: ImportNews) => Promise<void>) {
    this.#archive = archive;
    this.#tell = tell;
  }

  take(order: ImportOrder): void {
    if (order.kind === 'keys') this.#keys.resolve(order.keys);
    else if (order.kind === 'run') this.#mayRun.resolve(order);
    else void this.#work(order);
  }

  /** Never rejects: what goes wrong is told. */
  async #work(origin: ImportOrigin): Promise<void> {
    try {
      const client = new ApiClient({ ...SETTINGS, address: `unix://${origin.api}` });
      const report = await this.#verify(origin, client);
      if (report) return await this.#tell({ kind: 'verified', verification: boundedVerification(report) });
      const opened = await openImport(await this.#open(origin), client, { reading: this.#reading });
      const { hold } = await this.#goThrough(opened);
      const { changedParts, sourceId } = opened;
      if (changedParts.length > 0) return await this.#tell({ kind: 'failed', error: incomplete(changedParts) });
      if (!hold) await client.send({ method: 'POST', path: 'sys/import-cut-over', body: { source: sourceId } });
      await this.#tell({ kind: 'done' });
    } catch (error) {
      await this.#tell({ kind: 'failed', ...explainFault(error) });
    }
  }

  /** @returns undefined if the job is an import */
  async #verify(origin: ImportOrigin, client: ApiClient): Promise<VerificationReport | undefined> {
    if (origin.kind === 'audit-log') return auditReport(await evaluateAuditLog(this.#archive, client));
    if (origin.kind !== 'verify') return undefined;
    const source = sourceClient(origin);
    const comparison = comparisonReport(await compareServers(source, client, { progress: this.#progress }));
    const changes = changesReport(await changesInSource(source));
    return {
      result: worstResult([comparison.result, changes.result]),
      tables: [...comparison.tables, ...changes.tables],
    };
  }

  readonly #progress = (name: string, count: number): void => {
    if (count % TOLD_EACH === 1) void this.#tell({ kind: 'current', name: boundedText(name), count });
  };

  /** A run reads the source again, which must not look like items that were imported. */
  readonly #reading = (name: string, count: number): void => {
    if (!this.#isSurveyed) this.#progress(name, count);
  };

  async #open(origin: ImportOrigin): Promise<ImportSource> {
    assert(origin.kind !== 'audit-log', 'an audit log is no source');
    if (origin.kind !== 'snapshot') return { server: sourceClient(origin) };
    const { folder, stateBytesMax } = origin;
    const snapshot = await SnapshotSource.receive({
      pieces: this.#archive,
      name: 'the file',
      folder,
      stateBytesMax,
    });
    await this.#unlock(snapshot);
    return { snapshot };
  }

  /** Asks for unseal keys until they fit. @throws SourceError for a snapshot that none open */
  async #unlock(snapshot: SnapshotSource): Promise<void> {
    let error: string | undefined;
    for (;;) {
      let keys: readonly Uint8Array[] = [];
      const share = async (number: number, keysNeeded: number): Promise<Uint8Array> => {
        if (number === 1) {
          await this.#tell({ kind: 'locked', keysNeeded, ...(error === undefined ? {} : { error }) });
          keys = await this.#keys.promise;
          this.#keys = Promise.withResolvers();
        }
        return keys[number - 1] ?? new Uint8Array();
      };
      try {
        await snapshot.unlock(share);
        return;
      } catch (fault) {
        if (!(fault instanceof SourceError) || fault.code !== 'wrong-keys' || keys.length === 0) throw fault;
        error = boundedText(fault.message);
      } finally {
        for (const key of keys) wipe(key);
      }
    }
  }

  /** @returns the order that started the import, after any dry runs */
  async #goThrough(opened: Import): Promise<RunOrder> {
    await this.#tell({ kind: 'surveying' });
    for await (const part of opened.survey()) await this.#tell({ kind: 'part', part: boundedReport(part) });
    this.#isSurveyed = true;
    for (;;) {
      await this.#tell({ kind: 'ready' });
      const order = await this.#mayRun.promise;
      const options = { cutsOver: !order.hold };
      if (!order.dryRun) {
        await this.#tellResults(opened.run(this.#progress, options));
        return order;
      }
      this.#mayRun = Promise.withResolvers();
      await withScratchServer((scratch) => this.#tellResults(opened.dryRun(scratch, this.#progress, options)));
    }
  }

  async #tellResults(results: AsyncIterable<NamedResult>): Promise<void> {
    for await (const result of results) await this.#tell({ kind: 'result', result: shown(result) });
  }
}

const incomplete = (parts: readonly string[]): string =>
  `the copy is incomplete, because the source changed during the import: ${boundedText(parts.join(', '))}. ` +
  'Before the cut-over, stop writes to the source and run the import again';

const shown = ({ name, made, updated, deleted, there, failures, warnings }: NamedResult) => ({
  name: boundedText(name),
  made,
  updated,
  deleted,
  there,
  refused: failures.length,
  failures: failures
    .slice(0, SHOWN_MAX)
    .map(({ path, object = path, reason }) => ({ path: boundedText(object), reason: boundedText(reason) })),
  warned: warnings.length,
  warnings: warnings
    .slice(0, SHOWN_MAX)
    .map(({ object, message }) => ({ object: boundedText(object), message: boundedText(message) })),
});
