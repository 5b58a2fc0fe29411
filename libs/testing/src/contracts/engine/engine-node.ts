import { AesGcmBarrier } from '@coffer/barrier';
import { CountingMountGate } from '@coffer/core-engine-host';
import { encodeJson, parseFrozen } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import type { LiveMount, MountEntry, MountTuning } from '@coffer/core-api';
import { MountDuties, NO_TUNING, mountContext, storagePrefixOf } from '@coffer/core-mounts';
import { PasswordPolicyService } from '@coffer/core-passwords';
import { Secret, silentLog, systemRandom } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { EngineType, MountContext, MountEvent, OffLoopWork, SystemView } from '@coffer/sdk';
import { InmemBackend, OptimisticTransactor } from '@coffer/storage';
import type { HaState, Transaction } from '@coffer/storage';
import { ManualClock } from '../../store/manual-clock.ts';

const CACHE_BYTES_MAX = 1 << 20;
const LEASE_TTL_SECONDS = 2_764_800;

export interface EngineOptions {
  /** `auth` for auth methods; their `path()` begins with `auth/`. */
  readonly kind?: 'secret' | 'auth';
  /** `options` of the mount: `{ version: '2' }`. */
  readonly options?: Readonly<Record<string, string>>;
  /** Which headers the mount lets in and out, and the like: `{ allowedResponseHeaders: ['location'] }`. */
  readonly tuning?: Partial<MountTuning>;
  readonly clock?: ManualClock;
  /** Where the mount's keys lie, for who looks at them: nothing is cached above it. */
  readonly store?: InmemBackend;
  /** Texts of password policies by their names, for engines that are told to use one. */
  readonly passwordPolicies?: Readonly<Record<string, string>>;
  /** What the system answers otherwise than by default: TTLs, passwords. */
  readonly system?: Partial<SystemView>;
  /** Has each handler run twice, as after a conflict. */
  readonly conflicts?: boolean;
  /** Asks for elliptic keys where a request names no type and would get an RSA key. */
  readonly quickKeys?: boolean;
}

/** What nodes have in common: a store, and a mount in it. */
export interface EngineHome {
  /** As it is registered: `forOptions` tells the type that serves. */
  readonly given: EngineType;
  readonly options: EngineOptions;
  readonly clock: ManualClock;
  readonly store: InmemBackend;
  readonly rootKey: Secret<Uint8Array>;
  readonly reign: { epoch: number };
  entry: MountEntry;
}

export function engineHome(given: EngineType, options: EngineOptions): EngineHome {
  const reign = { epoch: 1 };
  return {
    given,
    options,
    clock: options.clock ?? new ManualClock(),
    store: options.store ?? new InmemBackend(() => reign.epoch),
    rootKey: new Secret(systemRandom.bytes(32)),
    reign,
    entry: entryOf(options),
  };
}

/** Another cluster with what is stored in this one. Its clock shows the same time, and is its own. */
export async function copiedHome(home: EngineHome): Promise<EngineHome> {
  const reign = { ...home.reign };
  const store = new InmemBackend(() => reign.epoch);
  const ops = home.store
    .keys({ from: '', to: '\u{10ffff}' })
    .map((key) => ({ kind: 'put' as const, key, value: home.store.get(key) ?? new Uint8Array() }));
  await store.write({ epoch: reign.epoch, ops });
  const clock = new ManualClock();
  const passedMs = home.clock.nowMs() - clock.nowMs();
  if (passedMs > 0) await clock.advance(passedMs);
  return { ...home, reign, store, clock };
}

function entryOf({ kind = 'secret', options = {}, tuning }: EngineOptions): MountEntry {
  return {
    table: kind,
    namespace: ROOT_NAMESPACE,
    path: 'mount/',
    type: 'under-test',
    description: '',
    uuid: systemRandom.uuid(),
    accessor: `${kind}_1`,
    options,
    local: false,
    sealWrap: false,
    externalEntropyAccess: false,
    pluginVersion: '',
    tuning: { ...NO_TUNING, ...tuning },
    tainted: false,
  };
}

/** Of KV the type of the mount's version. */
export function servingType({ given, entry }: EngineHome): EngineType {
  return given.forOptions?.(entry.options) ?? given;
}

/** Beside the mount: what it has told, in the order in which it did so. */
export const TEST_EVENTS = 'core/test/events';

async function sendTestEvent(tx: Transaction, event: MountEvent): Promise<void> {
  const before = (await tx.getParsed(TEST_EVENTS, parseFrozen)) as readonly MountEvent[] | undefined;
  tx.put(TEST_EVENTS, encodeJson([...(before ?? []), event]));
}

/** The parts of one node that a mount needs, as a server has them. */
export class EngineNode {
  readonly home: EngineHome;
  readonly transactor: OptimisticTransactor;
  readonly mount: MountContext;
  readonly duties: MountDuties;
  /** Aborted when the mount ends here. */
  readonly end = new AbortController();
  /** Aborted when this node loses the lead. */
  readonly lead = new AbortController();
  /** Runs between a handler and the commit of its transaction. */
  beforeCommit: (() => Promise<void>) | undefined;
  readonly #barrier: AesGcmBarrier;
  readonly #passwords: PasswordPolicyService;
  /** Under which this node leads; undefined for a standby. */
  readonly #epoch: number | undefined;
  readonly #gate = new CountingMountGate();
  #writes = 0;

  private constructor(home: EngineHome, epoch: number | undefined) {
    this.home = home;
    this.#epoch = epoch;
    const { clock, store, options } = home;
    const ha = { state: (): HaState => this.#state() };
    const barrier = new AesGcmBarrier({
      backend: store,
      ha,
      clock,
      random: systemRandom,
      log: silentLog,
      cacheBytesMax: options.store ? 1 : CACHE_BYTES_MAX,
    });
    const transactor = new OptimisticTransactor(barrier, ha);
    const common = { barrier, transactor, clock, random: systemRandom, log: silentLog };
    this.#barrier = barrier;
    this.#passwords = new PasswordPolicyService({ backend: barrier, random: systemRandom });
    this.transactor = transactor;
    this.duties = new MountDuties({ ...common, uuid: home.entry.uuid });
    this.mount = mountContext({
      ...common,
      duties: this.duties,
      signal: this.end.signal,
      entry: () => home.entry,
      engineType: () => servingType(home),
      offLoop: { run: runHere, close: () => Promise.resolve() },
      sendEvent: (tx, _from, event) => sendTestEvent(tx, event),
      system: {
        defaultLeaseTtlSeconds: () => LEASE_TTL_SECONDS,
        maxLeaseTtlSeconds: () => LEASE_TTL_SECONDS,
        clusterId: () => 'cluster-1',
        // It has no older node.
        dataFormat: () => Number.MAX_SAFE_INTEGER,
        apiAddress: () => 'http://here:8200',
        isActive: () => this.#state().role === 'active',
        nodeIdentity: () => 'anywhere',
        openedAddresses: () => ['0.0.0.0/0', '::/0'],
        // It has no other mounts, and no listener.
        claimWellKnown: () => undefined,
        generatePassword: (policyName) => this.#passwords.generate(ROOT_NAMESPACE, policyName),
        ...options.system,
      },
    });
  }

  /** @param leads takes the lead from the node that has it */
  static async open(home: EngineHome, leads: boolean, isFirst: boolean): Promise<EngineNode> {
    if (leads && !isFirst) home.reign.epoch++;
    const node = new EngineNode(home, leads ? home.reign.epoch : undefined);
    if (isFirst) await node.#barrier.initialize(home.rootKey);
    await node.#barrier.unseal(home.rootKey);
    if (isFirst) await node.#writePasswordPolicies();
    return node;
  }

  async #writePasswordPolicies(): Promise<void> {
    const { passwordPolicies = {} } = this.home.options;
    await this.transactor.run((tx) => {
      for (const [name, text] of Object.entries(passwordPolicies))
        this.#passwords.write(tx, ROOT_NAMESPACE, name, { text }, () => undefined);
    });
  }

  #state(): HaState {
    const { reign } = this.home;
    return this.#epoch === reign.epoch ? { role: 'active', epoch: reign.epoch, sinceMs: 0 } : { role: 'standby' };
  }

  /** The mount as the core knows it. */
  live(type: EngineType, engine: unknown): LiveMount {
    const { entry } = this.home;
    const storagePrefix = storagePrefixOf(entry);
    return { entry, type, engine, context: this.mount, gate: this.#gate, prefix: prefixOf(entry), storagePrefix };
  }

  /** How many batches have touched the mount's keys since this node opened: while it stays, so do they. */
  get writes(): number {
    return this.#writes;
  }

  /** Tells an instance what was written, as on every node, and what is due. */
  tell(serving: () => { readonly type: EngineType; readonly engine: unknown }): void {
    const prefix = storagePrefixOf(this.home.entry);
    this.#barrier.subscribe((batch) => {
      const { type, engine } = serving();
      if (batch.everything) type.invalidateAll?.(engine);
      if (batch.everything || batch.keys.some((key) => key.startsWith(prefix))) this.#writes++;
      for (const key of batch.keys) if (key.startsWith(prefix)) type.invalidate?.(engine, key.slice(prefix.length));
      this.duties.applied(batch);
    });
  }

  /** Another node leads from now on. What this one is doing goes on, and comes to nothing in the store. */
  resign(): void {
    this.lead.abort(new Error('this node is no longer the active node'));
    this.duties.follow(undefined);
  }

  close(): void {
    this.transactor.close();
    this.#barrier.seal();
  }
}

/** Specs need no threads, but what would not run on one fails: all is copied, and found by its name. */
export async function runHere<A extends readonly unknown[], T>(
  { module, name, run }: OffLoopWork<A, T>,
  args: A,
): Promise<T> {
  const loaded = (await import(module.href)) as Readonly<Record<string, unknown>>;
  if (loaded[name] !== run) throw new Error(`${module.href} exports no function ${name}`);
  return structuredClone(await run(...structuredClone(args)));
}
