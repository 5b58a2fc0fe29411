import { Backoff, NO_JITTER, SerialQueue, asFolder, whenReady } from '@coffer/kernel';
import type { CancelTimer, Clock, Log, MaybePromise, Random } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { AuditDevice, AuditDeviceContext } from '@coffer/sdk';
import { CLUSTER_RECORD, encodeJson } from '@coffer/core-records';
import type {
  AuditBroker,
  AuditCoverage,
  AuditDeviceRecord,
  AuditEvent,
  AuditLogs,
  ChainHead,
  ChainKeyVersion,
  ClusterRecord,
  Meter,
  PluginSource,
} from '@coffer/core-api';
import type { AppliedBatch, ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import {
  AUDIT_RECORDS,
  DEFAULT_HEADERS,
  HEADERS_RECORD,
  byPath,
  concernAudit,
  newerOf,
  parseHeaders,
  readCluster,
  readStoredDevices,
} from './audit-records.ts';
import type { AuditedHeaders, StoredDevices } from './audit-records.ts';
import { chainKeysOf } from './chain/chain-key.ts';
import type { ChainKey } from './chain/chain-key.ts';
import { ChainRegistration, concernCoverage } from './chain/chain-registration.ts';
import type { ChainRegistrationDeps } from './chain/chain-registration.ts';
import { CoverageStore } from './chain/coverage-store.ts';
import { parseDeviceFilter } from './device-filter.ts';
import type { FilterInput } from './device-filter.ts';
import { checkOptions, hasRoutingOptions } from './device-options.ts';
import { devicesFor, isFallback, routeEntry, routingWarnings } from './device-routing.ts';
import type { EntryType } from './entry-group.ts';
import { EntryWaits } from './entry-waits.ts';
import { Digests } from './hasher.ts';
import { OpenDevice } from './open-device.ts';
import { largeValuesOf } from './large-values.ts';

export interface AuditServiceDeps extends ChainRegistrationDeps {
  readonly chainKeys: AuditLogs['chainKeys'];
  /** 0 once the barrier is sealed, when entries are still written. */
  readonly derivationVersion: () => number;
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly plugins: Pick<PluginSource, 'auditDevice'>;
  /** Where files that requests name may lie; see `AuditDeviceContext`. */
  readonly logFolders: readonly string[];
  readonly reservedFolders?: AuditDeviceContext['reservedFolders'];
  /** Of this program. */
  readonly version: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly meter?: Meter;
}

/** Waits before a device that does not work is tried again: the first, doubled up to the longest. */
const FIRST_RETRY_MS = 5_000;
const RETRY_MS_MAX = 15_000;
/** How often is looked how much room the devices have left. */
const MEASURE_MS = 5_000;
/** A request that enables a device, as filters see it. */
const ENABLE_REQUEST: FilterInput = {
  mount_point: 'sys/',
  mount_type: 'system',
  namespace: '',
  operation: 'update',
  path: 'sys/audit/',
};

export interface AuditFigures {
  /** Those that are enabled. */
  readonly devices: number;
  readonly working: number;
  /** Entries that no device took since unsealing. */
  readonly unrecorded: number;
  /** On the fullest disk that a device writes to, if any does. */
  readonly freeBytes: number | undefined;
}

/** Audit devices on this node; see `AuditBroker`. Every node opens the devices that are stored. */
export class AuditService implements AuditBroker, AuditLogs {
  readonly #deps: AuditServiceDeps;
  readonly #devices = new Map<string, OpenDevice>();
  #headers = DEFAULT_HEADERS;
  /** The newest that this node has seen, with the list of devices. */
  #cluster: ClusterRecord | undefined;
  #unsubscribe: (() => void) | undefined;
  readonly #turns = new SerialQueue();
  #retry: CancelTimer | undefined;
  readonly #backoff = new Backoff(FIRST_RETRY_MS, RETRY_MS_MAX, NO_JITTER);
  readonly #waits: EntryWaits;
  #cancelMeasuring: CancelTimer | undefined;
  /** By `AuditEvent.notes`: resolves when the request entry of a large request is hashed. */
  readonly #hashing = new WeakMap<object, Promise<void>>();
  #stopped = false;
  #pendingReloads = 0;
  #hasReloadFailed = false;
  #chainKeys: readonly ChainKey[];
  readonly #coverage: CoverageStore;
  readonly #registration: ChainRegistration;

  constructor(deps: AuditServiceDeps) {
    this.#deps = deps;
    this.#waits = new EntryWaits(deps.clock, deps.meter);
    this.#chainKeys = chainKeysOf(deps.chainKeys());
    this.#coverage = new CoverageStore(deps);
    this.#registration = new ChainRegistration(deps, this.#coverage, () => [...this.#devices.values()]);
  }

  get enabled(): boolean {
    return this.#devices.size > 0;
  }

  get works(): boolean {
    const devices = [...this.#devices.values()];
    const usesFallback = devices.every(({ record }) => record.routed);
    return devices.length === 0 || devices.some(({ works, record }) => works && (usesFallback || !isFallback(record)));
  }

  get failingPaths(): readonly string[] {
    return [...this.#devices].flatMap(([path, { works }]) => (works ? [] : path));
  }

  get isReloading(): boolean {
    return this.#pendingReloads > 0 || this.#hasReloadFailed;
  }

  /** About the filters and the fallback of the enabled devices. */
  get warnings(): readonly string[] {
    return routingWarnings(this.list());
  }

  get figures(): AuditFigures {
    const devices = [...this.#devices.values()];
    const free = devices.map(({ freeBytes }) => freeBytes).filter((bytes) => bytes !== undefined);
    return {
      devices: devices.length,
      working: devices.filter(({ works }) => works).length,
      unrecorded: this.#waits.unrecorded,
      freeBytes: free.length === 0 ? undefined : Math.min(...free),
    };
  }

  async start(): Promise<void> {
    this.#unsubscribe = this.#deps.backend.subscribe((batch) => this.#applied(batch));
    this.#cancelMeasuring = this.#deps.clock.every(MEASURE_MS, () => {
      for (const device of this.#devices.values()) void device.measure();
      this.#followRotation();
      void this.#registration.sync();
      if (this.#hasReloadFailed && this.#pendingReloads === 0) this.#reloadInBackground();
    });
    this.#registration.start();
    await this.#turns.take(() => this.#reload());
    for (const warning of this.warnings) this.#deps.log.warn(warning);
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.();
    this.#cancelMeasuring?.();
    this.#registration.stop();
    await this.#turns.take(async () => {
      this.#retry?.();
      this.#retry = undefined;
      const devices = [...this.#devices.values()];
      this.#devices.clear();
      this.#stopped = true;
      await Promise.all(devices.map((device) => device.close()));
    });
  }

  /** When the node has become the active one. @throws StorageError */
  async activate(): Promise<void> {
    await this.#turns.take(async () => {
      // The active node cannot forward requests until the retry.
      if (this.#hasReloadFailed) await this.#reload();
      await this.#mendRecords();
    });
    this.#coverage.activate();
    await this.#registration.update();
  }

  /** On the node that becomes active on a restored state. @throws StorageError */
  recordRestore(): Promise<void> {
    return this.#coverage.recordRestore();
  }

  coverage(): Promise<AuditCoverage | undefined> {
    return this.#coverage.confirmed();
  }

  async head(path: string): Promise<ChainHead | undefined> {
    return this.#devices.get(path)?.head();
  }

  chainKeys(): readonly ChainKeyVersion[] {
    return this.#deps.chainKeys();
  }

  /** New chains are registered, so the old key cannot hide their entries by ending an old chain early. */
  #followRotation(): void {
    const version = this.#chainKeys.length;
    if (this.#deps.derivationVersion() <= version) return;
    this.#chainKeys = chainKeysOf(this.chainKeys());
    for (const device of this.#devices.values()) void device.endChain(this.#chainKeys[version - 1]?.validUntilMs);
    this.#registration.endFormerChains();
  }

  /**
   * On the active node: writes the records that the storage lacks. A device that is not listed is added to the
   * list. What somebody deleted or put back is replaced by the newest that this node knows.
   */
  async #mendRecords(): Promise<void> {
    await this.#deps.transactor.run(async (tx) => {
      if (tx.epoch === undefined) return;
      const { cluster, alone } = await readStoredDevices(tx);
      const newest = newerOf(cluster, this.#cluster);
      const listed = byPath(newest?.auditDevices?.devices ?? []);
      const isListed = [...alone.keys()].every((path) => listed.has(path));
      if (newest !== cluster || !newest?.auditDevices || !isListed)
        await this.#list(tx, (devices) => new Map([...alone, ...devices]));
      for (const [path, record] of listed) if (!alone.has(path)) tx.put(AUDIT_RECORDS + path, encodeJson(record));
    });
  }

  request(event: AuditEvent): MaybePromise<void> {
    return this.#record('request', event);
  }

  response(event: AuditEvent): MaybePromise<void> {
    // Both entries of a rejected request are submitted at once, and must stay in order.
    return this.#record('response', event, event.notes && this.#hashing.get(event.notes));
  }

  #record(type: EntryType, event: AuditEvent, after?: Promise<void>): MaybePromise<void> {
    if (!this.enabled) return;
    const digests = new Digests();
    let hashed = after;
    for (const value of largeValuesOf(type, event)) hashed = Promise.resolve(hashed).then(() => digests.prepare(value));
    if (hashed && event.notes && type === 'request') this.#hashing.set(event.notes, hashed);
    return whenReady(hashed, () => this.#writeOnce(type, event, digests));
  }

  #writeOnce(type: EntryType, event: AuditEvent, digests: Digests): MaybePromise<void> {
    if (!this.enabled) {
      if (this.#stopped) throw new Error('the audit devices were closed before the entry was written');
      return;
    }
    this.#followRotation();
    const begunMs = this.#deps.clock.monotonicMs();
    const devices = routeEntry([...this.#devices.values()], event);
    const [first] = devices;
    if (!first) return this.#deps.meter?.count('audit.fallback.miss');
    const written = devices.map((device) =>
      device.write(type, begunMs, (formatter) => formatter.format(type, event, this.#headers, digests)),
    );
    let recorded = this.#waits.recorded(type, begunMs, devices, written);
    if (isFallback(first.record)) recorded = recorded.then(() => this.#deps.meter?.count('audit.fallback.success'));
    const { pending } = this.#registration;
    return pending ? recorded.then(() => pending) : recorded;
  }

  list(): readonly AuditDeviceRecord[] {
    return [...this.#devices.values()].map(({ record }) => record).sort((a, b) => (a.path < b.path ? -1 : 1));
  }

  /** @returns warnings for the response @throws RequestError for options that do not fit, and for paths in use */
  async enable(
    path: string,
    type: string,
    description: string,
    local: boolean,
    options: Readonly<Record<string, string>>,
  ): Promise<readonly string[]> {
    const clean = asFolder(path);
    const warnings = new Set(await checkOptions(options, (await this.#deps.plugins.auditDevice(type))?.options));
    const salt = Buffer.from(this.#deps.random.bytes(32)).toString('base64');
    const record: AuditDeviceRecord = {
      path: clean,
      type,
      description,
      local,
      options,
      salt,
      judged: true,
      ...(hasRoutingOptions(options) && { routed: true }),
    };
    await this.#turns.take(async () => {
      if ([...this.#devices.keys()].some((taken) => taken.startsWith(clean) || clean.startsWith(taken)))
        throw badRequest('path already in use');
      const fallback = isFallback(record) && this.list().find(isFallback);
      if (fallback) throw badRequest(`option "fallback": ${fallback.path} is already the fallback device`);
      const device = await this.#deviceOf(record, 'new', (text) => void warnings.add(text));
      try {
        await device.open();
        await this.#deps.transactor.run(async (tx) => {
          await this.#list(tx, (devices) => new Map([...devices, [clean, record]]));
          tx.put(AUDIT_RECORDS + clean, encodeJson(record));
          await this.#coverage.enable(tx, record);
        });
      } catch (error) {
        await device.close();
        throw error;
      }
      this.#devices.set(clean, device);
    });
    return [...warnings, ...(record.routed ? this.warnings : [])];
  }

  async disable(path: string): Promise<void> {
    const clean = asFolder(path);
    await this.#turns.take(async () => {
      if (!this.#devices.has(clean)) return;
      this.#refuseLastWorking(clean);
      await this.#deps.transactor.run(async (tx) => {
        await this.#list(tx, (devices) => new Map([...devices].filter(([listed]) => listed !== clean)));
        tx.delete(AUDIT_RECORDS + clean);
      });
      await this.#reload();
    });
  }

  /** Without it every request would be refused, also that which enables another device. */
  #refuseLastWorking(path: string): void {
    const remaining = [...this.#devices.values()].filter(({ record }) => record.path !== path);
    const others = devicesFor(remaining, ENABLE_REQUEST);
    if (others.length === 0 || others.some(({ works }) => works)) return;
    const names = others.map(({ record }) => record.path).join(', ');
    throw badRequest(
      `cannot disable the last working audit device: repair or disable the failing devices first (${names})`,
    );
  }

  /** Changes the list of devices. The newest that this node knows counts, whatever somebody did to the storage. */
  async #list(
    tx: Transaction,
    change: (devices: ReadonlyMap<string, AuditDeviceRecord>) => ReadonlyMap<string, AuditDeviceRecord>,
  ): Promise<void> {
    const cluster = newerOf(await readCluster(tx), this.#cluster);
    if (!cluster) return;
    const { revision = 0, devices = [] } = cluster.auditDevices ?? {};
    const changed = [...change(byPath(devices)).values()];
    tx.put(CLUSTER_RECORD, encodeJson({ ...cluster, auditDevices: { revision: revision + 1, devices: changed } }));
  }

  /** What a value looks like in a device's lines. @throws RequestError for an unknown device */
  hash(path: string, input: string): string {
    const clean = asFolder(path);
    const open = this.#devices.get(clean);
    if (!open) throw badRequest(`unknown audit backend "${clean}"`);
    return open.hasher.hash(input);
  }

  async files(path: string): Promise<readonly string[] | undefined> {
    return this.#devices.get(path)?.files();
  }

  headers(): AuditedHeaders {
    return this.#headers;
  }

  async setHeader(name: string, hmac: boolean | undefined): Promise<void> {
    const lower = name.toLowerCase();
    await this.#deps.transactor.run(async (tx) => {
      const before = new Map(Object.entries((await tx.getParsed(HEADERS_RECORD, parseHeaders)) ?? DEFAULT_HEADERS));
      if (hmac === undefined) before.delete(lower);
      else before.set(lower, { hmac });
      tx.put(HEADERS_RECORD, encodeJson(Object.fromEntries(before)));
    });
    this.#headers = (await this.#deps.backend.getParsed(HEADERS_RECORD, parseHeaders)) ?? DEFAULT_HEADERS;
  }

  /** SIGHUP: files that were rotated are opened anew; what does not work is tried at once. */
  async reopen(): Promise<void> {
    await this.#turns.take(async () => {
      for (const device of this.#devices.values()) await device.reopen();
      await this.#retryAll();
    });
  }

  /** Another state makes other services: nothing of it concerns these. */
  #applied({ everything, keys }: AppliedBatch): void {
    if (!everything && this.enabled && concernCoverage(keys)) void this.#registration.sync();
    if (!everything && concernAudit(keys)) this.#reloadInBackground();
  }

  #reloadInBackground(): void {
    this.#pendingReloads++;
    this.#turns
      .take(async () => {
        await this.#reload().finally(() => this.#pendingReloads--);
        await this.#mendRecords();
      })
      .catch((error: unknown) => this.#deps.log.error('failed to apply an audit device change', { error }));
  }

  async #reload(): Promise<void> {
    const { backend, transactor } = this.#deps;
    // Until it has succeeded.
    this.#hasReloadFailed = true;
    this.#headers = (await backend.getParsed(HEADERS_RECORD, parseHeaders)) ?? DEFAULT_HEADERS;
    const wanted = this.#wanted(await transactor.run(readStoredDevices));
    for (const [path, device] of [...this.#devices]) {
      // A device that was disabled and enabled again between two looks has another salt.
      if (wanted.get(path)?.salt === device.record.salt) continue;
      this.#devices.delete(path);
      this.#deps.log.warn('an audit device was disabled by a request', { path });
      await device.end();
    }
    for (const [path, record] of wanted) {
      if (this.#devices.has(path)) continue;
      const device = await this.#deviceOf(record, record.judged ? 'kept' : 'older');
      try {
        await device.open();
      } catch (error) {
        device.openLater(error);
      }
      // Not before: requests would be refused until it is open.
      this.#devices.set(path, device);
    }
    this.#hasReloadFailed = false;
  }

  /**
   * The devices that requests enabled and did not disable. Who can write to the storage can delete records, or put back
   * old ones, but cannot make any: so what only went missing counts on, and the log says so.
   */
  #wanted({ cluster, alone }: StoredDevices): ReadonlyMap<string, AuditDeviceRecord> {
    const { log } = this.#deps;
    const known = this.#cluster;
    this.#cluster = newerOf(cluster, known);
    if (this.#cluster !== cluster)
      log.error('the audit device list in storage is missing or rolled back; keeping the current devices');
    else if (!cluster) log.error('the cluster record, which lists the audit devices, is missing from storage');
    const listed = this.#cluster?.auditDevices;
    if (!listed) return alone;
    const wanted = byPath(listed.devices);
    for (const path of wanted.keys()) {
      if (!alone.has(path))
        log.error('an audit device record disappeared from storage; keeping the device enabled', { path });
    }
    for (const path of alone.keys()) {
      if (!wanted.has(path))
        log.warn('found an unlisted audit device: an old record may have been restored', {
          path,
        });
    }
    return new Map([...alone, ...wanted]);
  }

  async #deviceOf(
    record: AuditDeviceRecord,
    standing: AuditDeviceContext['standing'],
    warn?: AuditDeviceContext['warn'],
  ): Promise<OpenDevice> {
    const { version, clock, log, meter, random } = this.#deps;
    return new OpenDevice({
      record,
      filter: record.routed && (await parseDeviceFilter(record.options.filter)),
      version,
      clock,
      log,
      meter,
      random,
      chainKey: () => this.#chainKeys.at(-1) as ChainKey,
      chainBegan: () => void this.#registration.update(),
      open: () => this.#openType(record, standing, warn),
      failed: () => {
        if (!this.works) log.error('all audit devices are failing: this node rejects requests that must be audited');
        this.#retryLater();
      },
    });
  }

  async #openType(
    { type: name, options }: AuditDeviceRecord,
    standing: AuditDeviceContext['standing'],
    warn: AuditDeviceContext['warn'],
  ): Promise<AuditDevice> {
    const { plugins, clock, log, logFolders, reservedFolders } = this.#deps;
    const type = await plugins.auditDevice(name);
    if (!type) throw badRequest(`unknown backend type: "${name}"`);
    return type.open(options, { clock, log: log.named(name), logFolders, reservedFolders, standing, warn });
  }

  /** While a device does not work: another try, after ever longer waits. */
  #retryLater(): void {
    this.#retry ??= this.#deps.clock.after(this.#backoff.next(), () => {
      this.#turns
        .take(() => this.#retryAll())
        .catch((error: unknown) => this.#deps.log.error('failed to retry the audit devices', { error }));
    });
  }

  async #retryAll(): Promise<void> {
    this.#retry?.();
    this.#retry = undefined;
    const idle = [...this.#devices.values()].filter(({ works }) => !works);
    const working = await Promise.all(idle.map((device) => device.retry()));
    if (working.includes(false)) this.#retryLater();
    else this.#backoff.reset();
  }
}
