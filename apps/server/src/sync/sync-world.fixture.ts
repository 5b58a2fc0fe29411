import { jest } from '@jest/globals';
import { RESTORED_KEY } from '@coffer/barrier';
import { WARNING_HEADER, parseWarningHeader } from '@coffer/kernel';
import type { Operation } from '@coffer/sdk';
import { PluginRegistry } from '@coffer/sdk-nest';
import { InmemBackend } from '@coffer/storage';
import { ManualClock, settled } from '@coffer/testing';
import { wholeNode } from '../whole-node.fixture.ts';
import type { Data, WholeNode } from '../whole-node.fixture.ts';
import { MemoryStore } from './memory-store.fixture.ts';

export const HOUR_MS = 3_600_000;
/** Makes the name `app-a` of the key `a` of the secret `app`. */
export const BY_KEY = { granularity: 'secret-key', secret_name_template: '{{.SecretPath}}-{{.SecretKey}}' };

type Row = Readonly<Record<'secret_name' | 'sub_key' | 'sync_status' | 'last_error' | 'accessor' | 'mount', string>>;

export interface Reply {
  readonly status: number;
  readonly data: Data & { readonly associated_secrets: Readonly<Record<string, Row>> };
  readonly auth: { readonly client_token: string };
  readonly warnings: readonly string[] | null;
  readonly errors: readonly string[];
}

/** A whole node on a manual clock, with the mount `kv` and one destination in a `MemoryStore`. */
export class SyncWorld {
  readonly clock = new ManualClock();
  readonly backend = new InmemBackend();
  /** That of `path`. */
  readonly store: MemoryStore;
  /** That of all other types. */
  readonly other = new MemoryStore(this.clock, true);
  readonly path: string;
  /** Those of each request. */
  headers: Readonly<Record<string, string>> = {};
  #node!: WholeNode;

  private constructor(type: string) {
    this.store = new MemoryStore(this.clock, type !== 'gh');
    this.path = `sys/sync/destinations/${type}/prod`;
  }

  static async start(type = 'aws-sm'): Promise<SyncWorld> {
    const world = new SyncWorld(type);
    jest
      .spyOn(PluginRegistry.prototype, 'syncDestination')
      .mockImplementation((name) => (name === type ? world.store : world.other));
    world.#node = await wholeNode(world.backend, 1 << 20, world.clock);
    await world.must('sys/mounts/kv', { type: 'kv-v2' });
    await world.must(world.path, BY_KEY);
    return world;
  }

  close(): Promise<void> {
    return this.clock.skipPauses(this.#node.close());
  }

  /** The clock moves only while the request waits for a timer. */
  async call(path: string, data: Data = {}, operation: Operation = 'update', token = 'root'): Promise<Reply> {
    const located = { ...(await this.#node.node.namespaces.resolve('', path)), headers: this.headers };
    const work = this.#node.handle(located, token, operation, data);
    const ended = work.then(() => true);
    while (!(await Promise.race([ended, this.pass()]))) if (this.clock.hasTimerWithin(100)) await this.clock.leap(100);
    const { status, body, headers } = await work;
    await this.pass();
    const warnings = parseWarningHeader(headers[WARNING_HEADER]);
    return { ...(JSON.parse(String(body ?? '') || '{}') as Reply), status, ...(warnings.length > 0 && { warnings }) };
  }

  async must(...request: Parameters<SyncWorld['call']>): Promise<Reply> {
    const reply = await this.call(...request);
    if (reply.status >= 300) throw new Error(`${request[0]}: ${String(reply.status)} ${String(reply.errors)}`);
    return reply;
  }

  /** Until the attempts that are due have ended, or wait for the store. */
  async pass(ms = 0): Promise<void> {
    await this.clock.leap(ms);
    for (let index = -1; index !== this.backend.appliedIndex() || this.clock.hasTimerWithin(0);) {
      index = this.backend.appliedIndex();
      await this.clock.advance(0);
    }
  }

  put(name: string, data: Data): Promise<Reply> {
    return this.must(`kv/data/${name}`, { data });
  }

  association(action: 'set' | 'remove' | 'preview', name: string, more: Data = {}, token?: string): Promise<Reply> {
    return this.call(
      `${this.path}/associations/${action}`,
      { mount: 'kv', secret_name: name, ...more },
      'update',
      token,
    );
  }

  async sync(name: string, data: Data, more: Data = {}): Promise<Reply> {
    await this.put(name, data);
    return this.must(`${this.path}/associations/set`, { mount: 'kv', secret_name: name, ...more });
  }

  async rows(token?: string): Promise<Row[]> {
    return Object.values((await this.must(`${this.path}/associations`, {}, 'read', token)).data.associated_secrets);
  }

  /** `<secret> <key> <status> <error>` of each row. */
  async statuses(): Promise<string[]> {
    return (await this.rows()).map((row) =>
      [row.secret_name, row.sub_key, row.sync_status, row.last_error].filter(Boolean).join(' '),
    );
  }

  async tokenWith(policy: string): Promise<string> {
    const all = 'path "sys/sync/*" { capabilities = ["create", "read", "update", "patch", "delete", "list"] }';
    await this.must('sys/policies/acl/user', { policy: `${all}\n${policy}` });
    return (await this.must('auth/token/create', { policies: ['user'] })).auth.client_token;
  }

  /** The storage keys of associations and their indexes. */
  async records(): Promise<string[]> {
    return (await this.backend.keys({ from: '', to: '~' })).filter((key) => /sync\/(?!config|destination)/.test(key));
  }

  /** @param mark what a restore or a promotion leaves in storage */
  async restart(mark?: Uint8Array): Promise<void> {
    await this.must('sys/seal');
    await settled();
    if (mark) await this.backend.write({ epoch: 1, ops: [{ kind: 'put', key: RESTORED_KEY, value: mark }] });
    await this.clock.leap(1);
    await this.clock.skipPauses(this.#node.unseal());
    await this.pass();
  }
}
