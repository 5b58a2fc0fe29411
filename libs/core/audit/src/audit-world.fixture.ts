import { Secret, silentLog, systemRandom } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { ROOT_NAMESPACE, badRequest } from '@coffer/sdk';
import type { AuditDevice, AuditDeviceType } from '@coffer/sdk';
import { CLUSTER_RECORD, encodeJson } from '@coffer/core-records';
import type { AuditEvent, Meter, MountEntry, TokenEntry } from '@coffer/core-api';
import { InmemBackend, OptimisticTransactor } from '@coffer/storage';
import type { ParsingBackend } from '@coffer/storage';
import { ManualClock } from '@coffer/testing';
import { AuditService } from './audit-service.ts';

class Store extends InmemBackend implements ParsingBackend {
  getParsed<T>(key: string, parse: (bytes: Uint8Array) => T): T | undefined {
    const bytes = this.get(key);
    return bytes === undefined ? undefined : parse(bytes);
  }
}

/** Takes lines until it is told to fail or to hang. */
class FakeDevice implements AuditDevice {
  readonly lines: string[] = [];
  mode: 'works' | 'fails' | 'hangs' = 'works';
  reopened = 0;
  closed = false;
  /** Of a disk of 1 TB. */
  freeBytes: number | undefined;
  measured = 0;
  /** All lines get this promise, as those do that a file takes together. */
  together: Promise<void> | undefined;
  readonly #held: (() => void)[] = [];

  write(line: string): Promise<void> {
    if (this.together) return this.together;
    if (this.mode === 'fails') return Promise.reject(new Error('the disk is full'));
    if (this.mode === 'hangs') return new Promise((resolve) => this.#held.push(resolve));
    this.lines.push(line);
    return Promise.resolve();
  }

  release(): void {
    for (const resolve of this.#held.splice(0)) resolve();
  }

  reopen(): Promise<void> {
    if (this.mode === 'fails') return Promise.reject(new Error('the disk is full'));
    this.reopened++;
    return Promise.resolve();
  }

  async room(): Promise<{ freeBytes: number; totalBytes: number } | undefined> {
    this.measured++;
    if (this.mode === 'hangs') await new Promise<void>((resolve) => this.#held.push(resolve));
    if (this.mode === 'fails') throw new Error('the disk is away');
    return this.freeBytes === undefined ? undefined : { freeBytes: this.freeBytes, totalBytes: 1e12 };
  }

  close(): Promise<void> {
    this.closed = true;
    return Promise.resolve();
  }
}

/** Some turns of the loop: what follows applied changes is done. */
export async function settled(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** What the service needs for its hash chains, on a node without others. */
export const LONE_NODE = {
  chainKeys: () => [{ key: new Uint8Array(32).fill(7), validUntilMs: Infinity }],
  derivationVersion: () => 1,
  sites: { own: () => ({ id: '' }), others: () => [], confirmRevocations: () => Promise.resolve([]) },
  otherNodes: { nodeId: 'n1', list: () => [] },
  activeNode: { serve: () => undefined, ask: () => Promise.resolve() },
  apiAddress: 'https://n1',
  isActive: () => true,
  othersWrite: false,
};

/** A store that several nodes share, each with an audit service of its own. */
export function world() {
  const store = new Store();
  const clock = new ManualClock();
  const transactor = new OptimisticTransactor(store, { state: () => ({ role: 'active', epoch: 1, sinceMs: 0 }) });
  /** Puts records there, or takes them away, as somebody does who may write to the storage. */
  const tamper = async (changes: Readonly<Record<string, Uint8Array | undefined>>): Promise<void> => {
    const ops = Object.entries(changes).map(([key, value]) =>
      value ? ({ kind: 'put', key, value } as const) : ({ kind: 'delete', key } as const),
    );
    await store.write({ epoch: 1, ops });
  };
  const node = () => {
    const told: string[] = [];
    const tell =
      (level: string) =>
      (text: string): void =>
        void told.push(`${level} ${text}`);
    const log: Log = { ...silentLog, warn: tell('warn'), error: tell('error'), named: () => log };
    const devices = new Map<string, FakeDevice>();
    const broken = new Set<string>();
    const failing = { reads: false };
    let gate = Promise.resolve();
    /** Devices open no sooner than the function is called that this returns. */
    const holdOpening = (): (() => void) => {
      let release = (): void => undefined;
      gate = new Promise((resolve) => (release = resolve));
      return release;
    };
    const type: AuditDeviceType = {
      options: ['name'],
      open: async ({ name = '' }) => {
        await gate;
        if (broken.has(name)) return Promise.reject(badRequest('cannot be opened'));
        const device = new FakeDevice();
        devices.set(name, device);
        return Promise.resolve(device);
      },
    };
    /** How often each metric was counted or timed. */
    const measured: Record<string, number> = {};
    const times = (count: number): Omit<Meter, 'times'> => {
      const note = (name: string): void => void (measured[name] = (measured[name] ?? 0) + count);
      return { count: note, took: note } as unknown as Omit<Meter, 'times'>;
    };
    const audit: AuditService = new AuditService({
      ...LONE_NODE,
      backend: store,
      transactor: {
        run: (...all) => (failing.reads ? Promise.reject(new Error('no disk')) : transactor.run(...all)),
      },
      plugins: { auditDevice: (name) => (name === 'fake' ? type : undefined) },
      logFolders: [],
      version: '1.2.3',
      clock,
      random: systemRandom,
      log,
      meter: { ...times(1), times },
    });
    const device = (name: string): FakeDevice => {
      const found = devices.get(name);
      if (!found) throw new Error(`no device ${name}`);
      return found;
    };
    return { audit, device, devices, broken, failing, told, holdOpening, measured };
  };
  return { store, clock, transactor, node, tamper };
}

/** A node that serves, of a cluster that has its record. */
export async function started() {
  const all = world();
  await all.tamper({ [CLUSTER_RECORD]: encodeJson({ id: 'c', name: 'cluster' }) });
  const node = all.node();
  await node.audit.start();
  await node.audit.activate();
  const enable = (name: string, options: Record<string, string> = {}) =>
    node.audit.enable(name, 'fake', '', false, { name, ...options });
  return { ...all, ...node, enable };
}

/** Part of each secret of `event`. */
export const CANARY = 'canary-7f3a';

const token = {
  saltedId: 'salted',
  namespace: ROOT_NAMESPACE,
  accessor: `${CANARY}-accessor`,
  policies: ['default'],
  displayName: 'ann',
  metadata: { username: 'ann' },
  type: 'service',
  createdMs: 0,
  ttlSeconds: 60,
  entityId: 'e-1',
  numUses: 0,
} as unknown as TokenEntry;

const mount = {
  table: 'secret',
  namespace: ROOT_NAMESPACE,
  path: 'kv/',
  type: 'kv',
  accessor: 'kv_1',
} as unknown as MountEntry;

/** A write by a known token. */
export function event(more: Partial<AuditEvent> = {}): AuditEvent {
  return {
    request: {
      id: 'req-1',
      operation: 'update',
      namespace: ROOT_NAMESPACE,
      path: 'kv/app',
      data: {
        plain: `${CANARY}-text`,
        nested: { list: [`${CANARY}-item`, { deep: `${CANARY}-deep` }], bytes: Buffer.from(`${CANARY}-bytes`) },
        secret: new Secret(`${CANARY}-secret`),
        shown: 'shown-request',
        number: 5,
      },
      token: new Secret(`${CANARY}-token`),
      headers: {
        authorization: `Bearer ${CANARY}`,
        cookie: `${CANARY}`,
        'x-audited': `${CANARY}-header`,
        'x-not-audited': CANARY,
      },
      connection: { remoteAddress: '10.0.0.1', remotePort: 1234 },
      deadlineMs: 0,
      signal: new AbortController().signal,
      noForwarding: false,
      allowStale: false,
    },
    operation: 'update',
    mount,
    token,
    publicRequestKeys: ['shown'],
    publicResponseKeys: [],
    secretNames: new Set(['secret']),
    requestNames: { declared: ['plain', 'nested', 'secret', 'shown', 'number'], arbitrary: false },
    atMs: 1_700_000_000_000,
    ...more,
  };
}
