import { ENTERPRISE_EDITION_RECORD, encodeJson } from '@coffer/core-records';
import { ENTERPRISE_VERSION, REPORTED_VERSION, SerialQueue } from '@coffer/kernel';
import type { NodeParts } from '../node-parts.ts';
import { writeRecord } from '../write-record.ts';

/** Makes a new cluster report `+ent`. @throws RequestError `standby`; StorageError */
export const writeEnterpriseEdition = (parts: Parameters<typeof writeRecord>[0]): Promise<void> =>
  writeRecord(parts, ENTERPRISE_EDITION_RECORD, encodeJson({ edition: 'enterprise' }));

/** Follows `ENTERPRISE_EDITION_RECORD` in memory, because `sys/health` must respond while storage does not. */
export class ReportedEdition {
  readonly #parts: Pick<NodeParts, 'backend' | 'log'>;
  readonly #reads = new SerialQueue();
  #isEnterprise = false;
  #unsubscribe: (() => void) | undefined;

  constructor(parts: Pick<NodeParts, 'backend' | 'log'>) {
    this.#parts = parts;
  }

  /** The version that clients see. It has no `+ent` until the node is first unsealed. */
  get version(): string {
    return this.#isEnterprise ? ENTERPRISE_VERSION : REPORTED_VERSION;
  }

  /** @throws StorageError */
  start(): Promise<void> {
    const { backend, log } = this.#parts;
    this.stop();
    this.#unsubscribe = backend.subscribe(({ keys, everything }) => {
      if (!everything && !keys.includes(ENTERPRISE_EDITION_RECORD)) return;
      this.#read().catch((error: unknown) => log.warn('failed to read which edition to report', { error }));
    });
    return this.#read();
  }

  stop(): void {
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
  }

  #read(): Promise<void> {
    return this.#reads.take(async () => {
      this.#isEnterprise = (await this.#parts.backend.get(ENTERPRISE_EDITION_RECORD)) !== undefined;
    });
  }
}
