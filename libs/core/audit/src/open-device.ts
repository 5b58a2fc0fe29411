import type { AuditDeviceRecord, ChainHead, Meter } from '@coffer/core-api';
import type { Clock, Log, Random } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { AuditDevice } from '@coffer/sdk';
import { inertJson } from './audit-line.ts';
import { JSONX_FIELD, JSON_FIELD } from './chain/chain-field.ts';
import type { ChainKey } from './chain/chain-key.ts';
import { END_PATH, HashChain } from './chain/hash-chain.ts';
import type { DeviceFilter } from './device-filter.ts';
import { isJsonx, isTrue } from './device-options.ts';
import { DeviceRoom } from './device-room.ts';
import { EntryFormatter } from './entry-formatter.ts';
import { EntryGroup } from './entry-group.ts';
import type { EntryType } from './entry-group.ts';
import { Hasher } from './hasher.ts';
import { lineFormOf } from './line-form.ts';
import type { LineForm } from './line-form.ts';

/** What a device has not taken yet; beyond that it counts as failing, and the others go on. */
const WAITING_LINES_MAX = 10_000;
const WAITING_CHARACTERS_MAX = 64 * 1024 * 1024;
/** A device that does nothing for so long hangs: it does not work, and nobody waits for it any longer. */
const STUCK_MS = 5_000;
/** How long a device that works may take for a line until no answer waits for it, while another has the line. */
export const PROMPT_MS = 50;

/** Lines for which the device gave the same promise. */
interface Lines {
  readonly taken: Promise<void>;
  readonly entries: EntryGroup;
  characters: number;
  /** As `taken`, once they are counted. */
  readonly written: Promise<void>;
}

export interface OpenDeviceDeps {
  readonly record: AuditDeviceRecord;
  readonly filter: DeviceFilter | undefined;
  /** Of this program. */
  readonly version: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly meter: Meter | undefined;
  readonly random: Random;
  readonly chainKey: () => ChainKey;
  /** A new chain is about to get its first entry. */
  readonly chainBegan: () => void;
  /** Opens the device. @throws RequestError */
  readonly open: () => Promise<AuditDevice>;
  /** It stopped working; called once until it works again. */
  readonly failed: () => void;
}

/** A device that is enabled, whether it works or not: without it, nothing may go unrecorded. */
export class OpenDevice {
  readonly record: AuditDeviceRecord;
  readonly hasher: Hasher;
  readonly filter: DeviceFilter | undefined;
  readonly #room: DeviceRoom;
  readonly #deps: OpenDeviceDeps;
  readonly #formatter: EntryFormatter;
  /** Known before the device is open. */
  #form: LineForm | undefined;
  #device: AuditDevice | undefined;
  #chain: HashChain | undefined;
  #lastWrite: Promise<void> = Promise.resolve();
  #closed = false;
  #failing = false;
  /** Lines that it did not take since it failed; the log says how many. */
  #missed = 0;
  #missedSinceMs = 0;
  #fillingGap: Promise<void> | undefined;
  /** The next line may join them. */
  #latest: Lines | undefined;
  #waitingLines = 0;
  #waitingCharacters = 0;
  #progressMs = 0;

  constructor(deps: OpenDeviceDeps) {
    const { record } = deps;
    const { options } = record;
    this.#deps = deps;
    this.record = record;
    this.filter = deps.filter;
    this.#room = new DeviceRoom(record.path, deps.log);
    this.hasher = new Hasher(Buffer.from(record.salt, 'base64'));
    this.#formatter = new EntryFormatter({
      hasher: this.hasher,
      version: deps.version,
      raw: isTrue(options.log_raw),
      hashAccessors: options.hmac_accessor === undefined || isTrue(options.hmac_accessor),
      elideLists: isTrue(options.elide_list_responses),
    });
  }

  get works(): boolean {
    return this.#movedWithin(STUCK_MS);
  }

  /** It works and keeps up. */
  get prompt(): boolean {
    return this.#movedWithin(PROMPT_MS);
  }

  #movedWithin(ms: number): boolean {
    if (!this.#device || this.#failing) return false;
    return this.#waitingLines === 0 || this.#deps.clock.monotonicMs() - this.#progressMs < ms;
  }

  /** Left on the disk that it fills, if it fills one. */
  get freeBytes(): number | undefined {
    return this.#room.freeBytes;
  }

  /** Looks how much room is left. */
  measure(): Promise<void> {
    return this.#room.measure(this.#device);
  }

  /** Files with its lines; undefined while it is not open, and for one that keeps none. */
  async files(): Promise<readonly string[] | undefined> {
    return this.#device?.files?.();
  }

  /** Undefined until its first entry. */
  get chain(): HashChain | undefined {
    return this.#chain;
  }

  /** Resolves once each entry up to the head is written, or has failed. */
  async head(): Promise<ChainHead | undefined> {
    const head = this.#chain?.head;
    await Promise.allSettled([this.#lastWrite]);
    return head;
  }

  #currentChain(): HashChain {
    if (this.#chain) return this.#chain;
    const { chainKey, random, clock, chainBegan } = this.#deps;
    const format = isJsonx(this.record.options) ? JSONX_FIELD : JSON_FIELD;
    this.#chain = new HashChain(chainKey(), format, random, clock.nowMs());
    chainBegan();
    return this.#chain;
  }

  /** Numbers a line in the turn in which the device gets it, so that the log is in sequence. */
  #append(device: AuditDevice, line: string, isLast = false): Promise<void> {
    const chained = this.#currentChain().append(line, this.#deps.clock.nowMs(), isLast);
    if (isLast) this.#chain = undefined;
    return (this.#lastWrite = device.write(chained));
  }

  /**
   * Proves that nothing was cut off the chain's end. The entry has the shape of a request's, which every consumer of
   * the log accepts. Never rejects.
   *
   * @param validUntilMs of the chain's key. A node that learns late of a rotation ends its chain as of then.
   */
  async endChain(validUntilMs = Infinity): Promise<void> {
    if (!this.#chain) return;
    const time = new Date(Math.min(this.#deps.clock.nowMs(), validUntilMs)).toISOString();
    const request = { id: this.#deps.random.uuid(), operation: 'update', namespace: { id: 'root' }, path: END_PATH };
    const written = this.#writeNote({ time, type: 'request', auth: { token_type: 'default' }, request }, true);
    this.#chain = undefined;
    await this.#last(written);
  }

  /** @throws RequestError */
  open(): Promise<void> {
    const seconds = String(STUCK_MS / 1000);
    const late = badRequest(`the device did not open within ${seconds} s: check that its destination is reachable`);
    return this.#within(this.#openNow(), late);
  }

  async #openNow(): Promise<void> {
    this.#form ??= await lineFormOf(this.record.options);
    const device = await this.#deps.open();
    // One that hung may come beside the next, or after the end.
    if (this.#device || this.#closed) await device.close();
    else this.#device = device;
  }

  /** Counts as failing until `retry` could open it. */
  openLater(error: unknown): void {
    this.#deps.log.error('failed to open an audit device; retrying', { path: this.record.path, error });
    this.#fail();
  }

  /**
   * Entries that the device writes together get the same promise.
   *
   * @param format makes the entry's JSON
   * @throws what the device throws
   */
  write(type: EntryType, begunMs: number, format: (formatter: EntryFormatter) => string): Promise<void> {
    try {
      if (this.#waitingLines >= WAITING_LINES_MAX || this.#waitingCharacters >= WAITING_CHARACTERS_MAX)
        throw new Error('the device cannot keep up with the entries');
      const line = this.#lineOf(format(this.#formatter));
      const lines = this.#linesOf(this.#take(line));
      if (this.#waitingLines++ === 0) this.#progressMs = begunMs;
      this.#waitingCharacters += line.length;
      lines.characters += line.length;
      lines.entries.add(type, begunMs);
      return lines.written;
    } catch (error) {
      this.#currentChain().advance(this.#deps.clock.nowMs());
      const entries = new EntryGroup();
      entries.add(type, begunMs);
      this.#miss(entries, error);
      return Promise.reject(error as Error);
    }
  }

  #lineOf(json: string): string {
    if (!this.#form) throw new Error('the device could not be opened');
    return this.#form(json);
  }

  #take(line: string): Promise<void> {
    const device = this.#device;
    if (!device) throw new Error('the device could not be opened');
    if (!this.#failing) return this.#append(device, line);
    return this.#fillGap().then(
      () => this.#append(device, line),
      (error: unknown) => {
        this.#chain?.advance(this.#deps.clock.nowMs());
        throw error;
      },
    );
  }

  #linesOf(taken: Promise<void>): Lines {
    if (this.#latest?.taken === taken) return this.#latest;
    const { clock, meter } = this.#deps;
    const entries = new EntryGroup();
    const over = (): void => {
      if (this.#latest === lines) this.#latest = undefined;
      this.#waitingLines -= entries.size;
      this.#waitingCharacters -= lines.characters;
      this.#progressMs = clock.monotonicMs();
    };
    const written = taken.then(
      () => {
        over();
        entries.took(meter, this.#progressMs, this.record.path);
      },
      (error: unknown) => {
        over();
        this.#miss(entries, error);
        throw error;
      },
    );
    const lines: Lines = { taken, entries, characters: 0, written };
    return (this.#latest = lines);
  }

  #miss(entries: EntryGroup, error: unknown): void {
    entries.failed(this.#deps.meter, this.record.path);
    this.#deps.meter?.times(entries.size).count('audit.entries_missed');
    if (this.#missed === 0) this.#missedSinceMs = this.#deps.clock.nowMs();
    this.#missed += entries.size;
    this.#failed(error);
  }

  #failed(error: unknown): void {
    if (this.#failing) return;
    this.#deps.log.error('audit device is failing', { path: this.record.path, error });
    this.#fail();
  }

  #fail(): void {
    this.#failing = true;
    this.#deps.failed();
  }

  /** A device that failed first says what it lacks: then it works again. One line, whoever wants to write. */
  #fillGap(): Promise<void> {
    this.#fillingGap ??= this.#writeGap().finally(() => {
      this.#fillingGap = undefined;
    });
    return this.#fillingGap;
  }

  async #writeGap(): Promise<void> {
    const missed = this.#missed;
    if (missed > 0) {
      const since = new Date(this.#missedSinceMs).toISOString();
      await this.#writeNote({ type: 'gap', since, missing_lines: missed });
    }
    this.#missed -= missed;
    this.#failing = false;
    this.#deps.log.info('audit device recovered', { path: this.record.path, missingLines: missed });
  }

  async #writeNote(note: Readonly<Record<string, unknown>>, isLast = false): Promise<void> {
    if (!this.#device) throw new Error('the device could not be opened');
    const time = new Date(this.#deps.clock.nowMs()).toISOString();
    await this.#append(this.#device, this.#lineOf(inertJson({ time, ...note })), isLast);
  }

  /** Tries to get a device going that does not work. @returns whether it works now */
  async retry(): Promise<boolean> {
    try {
      if (!this.#device) await this.open();
      if (this.#failing) await this.#within(this.#fillGap());
    } catch (error) {
      this.#deps.log.warn('audit device is still failing; retrying', { path: this.record.path, error });
    }
    return this.works;
  }

  /** SIGHUP. */
  async reopen(): Promise<void> {
    try {
      if (this.#device) await this.#within(this.#device.reopen());
    } catch (error) {
      this.#failed(error);
    }
  }

  /** A request disabled it: its log says so at its end. */
  async end(): Promise<void> {
    await this.#last(this.#writeNote({ type: 'disabled', device: this.record.path }, true));
    await this.close();
  }

  async close(): Promise<void> {
    this.#closed = true;
    const device = this.#device;
    if (device) await this.#last(this.endChain().then(() => device.close()));
  }

  async #last(work: Promise<void>): Promise<void> {
    try {
      await this.#within(work);
    } catch (error) {
      this.#deps.log.warn('audit device did not close cleanly', { path: this.record.path, error });
    }
  }

  /** A device that hangs must not keep the node from being sealed, nor other devices from being opened. */
  async #within(work: Promise<void>, error = new Error('the device is not responding')): Promise<void> {
    let cancel = (): void => undefined;
    const late = new Promise<never>((_, reject) => {
      cancel = this.#deps.clock.after(STUCK_MS, () => reject(error));
    });
    try {
      await Promise.race([work, late]);
    } finally {
      cancel();
    }
  }
}
