import { randomUUID } from 'node:crypto';
import type { ApiClient } from '@coffer/api-client';
import type { Call } from '../translate/found.ts';
import { isCloudPart } from './cloud-parts.ts';

/** The request that reads an object back. */
export interface ReadBack extends Call {
  /** See `Sight.ignore`. */
  readonly ignore?: readonly string[] | 'all' | undefined;
}

/** What the journal knows of one object. It is enough to check and remove the object without the source. */
export interface JournalRecord {
  /** Where its requests go: '' for the root. */
  readonly namespace: string;
  readonly id: string;
  readonly part: string;
  /**
   * `creating`, `replacing`: the request may or may not have been applied. `kept`: Coffer has its own version.
   * `rejected`: it was never created.
   */
  readonly status: 'creating' | 'replacing' | 'imported' | 'kept' | 'rejected';
  /** Of the source's version that was written; empty if Coffer has none of them. */
  readonly digest: string;
  /** The digest of the source's version that was last rejected. */
  readonly rejected?: string | undefined;
  /** A digest of `Step.generation`. */
  readonly generation?: string | undefined;
  /** The digest of its read-back after the import wrote it. */
  readonly state?: string | undefined;
  readonly read?: ReadBack | undefined;
  /** Undefined if there is no way to remove it. */
  readonly remove?: readonly Call[] | undefined;
  /** See `Step.inTurn`: it is removed on its own, in reverse order. */
  readonly inTurn?: true | undefined;
  /** The ID of the imported mount that holds it. */
  readonly mount?: string | undefined;
  readonly dependsOn?: readonly string[] | undefined;
  readonly expires?: string | undefined;
  readonly access?: 'restricts' | 'grants' | undefined;
}

export type JournalEvent =
  | { readonly put: JournalRecord }
  | { readonly imported: string; readonly state: string | undefined }
  | { readonly drop: string }
  /** The run tracks the objects of `parts`, leaves `refused` behind, and has read its source up to this Raft index. */
  | {
      readonly parts: readonly string[];
      readonly index: number | undefined;
      readonly refused?: readonly string[];
      /** Set by `append`. Optional in stored events: without it, a missing `refused` means unknown. */
      readonly recordsRefused?: true;
    }
  | { readonly finished: true };

export const keyOf = ({ namespace, id }: Pick<JournalRecord, 'namespace' | 'id'>): string => `${namespace}\n${id}`;

/** A page is closed once it has this many characters, well below the limits on requests. */
const PAGE_LENGTH = 128 * 1024;
/** Of a journal with `azure` or `gcp` mounts. The server rejects a page with a lower version than the last. */
const CLOUD_LOG_VERSION = 2;

/** The objects that were imported from one source, stored in the target as an append-only log of events. */
export class Journal {
  /** By `keyOf`, in the order of their first import. */
  readonly records = new Map<string, JournalRecord>();
  /** The parts whose objects are tracked. A stored journal may record others only as a whole. */
  readonly parts = new Set<string>();
  /** The keys of the mounts that a cut-over has released. */
  readonly released = new Set<string>();
  /** The keys that an unfinished run has written since the cut-over. */
  readonly resumable = new Set<string>();
  /** By part: the mounts that the journal has without their data. They count as not imported. */
  readonly emptyParts = new Map<string, JournalRecord>();
  /** Identifies this run as the writer of its pages. */
  readonly run = randomUUID();
  readonly #client: ApiClient;
  readonly #path: string;
  #pages = 0;
  #index: number | undefined;
  #hasFinished = false;
  #hasFollowed = false;
  #refused: readonly string[] | undefined;
  #partsAtCutOver: Set<string> | undefined;

  /** It is empty until `load`. */
  constructor(client: ApiClient, source: string) {
    this.#client = client;
    this.#path = `sys/import/${source}/log`;
  }

  /** Reads those of the pages that it does not have yet. @throws ApiError, ConnectionError */
  async load(pages: number): Promise<void> {
    for (; this.#pages < pages; this.#pages++) {
      const page = await this.#client.send({ method: 'GET', path: `${this.#path}/${String(this.#pages)}` });
      const events = JSON.parse(String(page?.data?.events)) as readonly JournalEvent[];
      // Only a cut-over writes an empty page.
      if (events.length === 0) this.#applyCutOver();
      for (const event of events) this.#apply(event);
    }
    this.#forgetEmptyMounts();
  }

  /** Whether a part stayed behind at the first cut-over. A journal without `refused` has only those that did not. */
  leftBehind(part: string): boolean {
    return this.#partsAtCutOver !== undefined && (this.#refused?.includes(part) ?? !this.#partsAtCutOver.has(part));
  }

  /** Whether a new object was imported after the cut-over. */
  get hasFollowed(): boolean {
    return this.#hasFollowed;
  }

  get pages(): number {
    return this.#pages;
  }

  /** The Raft index of the source of the last run, finished or not; undefined if unknown. */
  get index(): number | undefined {
    return this.#index;
  }

  /** Whether a run has reached its end, which makes the next one a catch-up. */
  get hasFinished(): boolean {
    return this.#hasFinished;
  }

  /** Whether an import has, or may have, created the object. */
  owns(key: string): boolean {
    const status = this.records.get(key)?.status;
    return status !== undefined && status !== 'kept' && status !== 'rejected';
  }

  /** @throws ConnectionError; ApiError, also if another import has written to the journal since it was loaded */
  async append(given: readonly JournalEvent[]): Promise<void> {
    const events = given.map((event): JournalEvent => ('parts' in event ? { ...event, recordsRefused: true } : event));
    const parts = [...this.parts, ...events.flatMap((event) => ('parts' in event ? event.parts : []))];
    const version = parts.some(isCloudPart) && { log_version: CLOUD_LOG_VERSION };
    let texts: string[] = [];
    let length = 0;
    for (const [at, event] of events.entries()) {
      const text = JSON.stringify(event);
      texts.push(text);
      length += text.length;
      if (length < PAGE_LENGTH && at < events.length - 1) continue;
      const body = { events: `[${texts.join(',')}]`, writer: this.run, finished: 'finished' in event, ...version };
      await this.#client.send({ method: 'POST', path: `${this.#path}/${String(this.#pages)}`, body });
      this.#pages++;
      [texts, length] = [[], 0];
    }
    for (const event of events) this.#apply(event);
  }

  #applyCutOver(): void {
    this.#forgetEmptyMounts();
    this.#partsAtCutOver ??= new Set([...this.parts].filter((part) => !this.emptyParts.has(part)));
    this.resumable.clear();
    for (const [key, { generation }] of this.records) if (generation && this.owns(key)) this.released.add(key);
  }

  /** A journal without `refused` may have `azure` and `gcp` mounts whose data was not imported. */
  #forgetEmptyMounts(): void {
    if (this.#refused || this.#partsAtCutOver) return;
    for (const [part, [first, second]] of Map.groupBy(this.records.values(), (record) => record.part)) {
      if (second || !first?.id.startsWith('sys/mounts/') || !isCloudPart(part)) continue;
      this.records.delete(keyOf(first));
      this.emptyParts.set(part, first);
    }
  }

  /** For one of `emptyParts` that an external plugin serves: the data of those was copied. */
  keepEmptyMount(mount: JournalRecord): void {
    this.emptyParts.delete(mount.part);
    this.records.set(keyOf(mount), mount);
    if (!this.#partsAtCutOver) return;
    this.#partsAtCutOver.add(mount.part);
    this.released.add(keyOf(mount));
  }

  #apply(event: JournalEvent): void {
    if ('finished' in event) this.resumable.clear();
    if ('refused' in event) this.#forgetEmptyMounts();
    for (const [part, mount] of this.emptyParts) {
      if (('put' in event ? keyOf(event.put) : 'drop' in event && event.drop) === keyOf(mount))
        this.emptyParts.delete(part);
      else if ('put' in event && event.put.part === part) this.keepEmptyMount(mount);
    }
    if ('parts' in event && !this.#partsAtCutOver && (event.refused ?? !event.recordsRefused))
      this.#refused = event.refused;
    if ('put' in event && this.#partsAtCutOver) {
      this.resumable.add(keyOf(event.put));
      this.#hasFollowed ||= !this.records.has(keyOf(event.put));
    }
    if ('put' in event) this.records.set(keyOf(event.put), event.put);
    else if ('drop' in event) this.records.delete(event.drop);
    else if ('finished' in event) this.#hasFinished = true;
    else if ('imported' in event) {
      const record = this.records.get(event.imported);
      if (record) this.records.set(event.imported, { ...record, status: 'imported', state: event.state });
    } else {
      for (const part of event.parts) this.parts.add(part);
      this.#index = event.index;
    }
  }
}
