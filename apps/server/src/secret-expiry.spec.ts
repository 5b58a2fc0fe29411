import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { isoTime } from '@coffer/kernel';
import type { Operation } from '@coffer/sdk';
import { InmemBackend, KEY_BYTES_MAX } from '@coffer/storage';
import { ManualClock, eventually, settled } from '@coffer/testing';
import { wholeNode } from './whole-node.fixture.ts';
import type { Data, WholeNode } from './whole-node.fixture.ts';

const DAY_MS = 86_400_000;

interface Delivered {
  readonly event_type: string;
  readonly event: { readonly metadata: Readonly<Record<string, string>> };
}

describe('expiry dates of KV secrets', () => {
  let clock: ManualClock;
  let backend: InmemBackend;
  let node: WholeNode;
  const delivered: Delivered[] = [];
  const receiver = createServer((request, response) => {
    void json(request).then((body) => {
      delivered.push((body as { readonly data: Delivered }).data);
      response.writeHead(204, { connection: 'close' }).end();
    });
  });

  async function ask(path: string, data: Data = {}, operation: Operation = 'update') {
    const response = await node.handle(await node.node.namespaces.resolve('', path), node.rootToken, operation, data);
    if (response.status >= 300) throw new Error(`${path}: ${String(response.body)}`);
    return response;
  }
  const inDays = (days: number): string => isoTime(clock.nowMs() + days * DAY_MS);
  const dated = (date: string | null): Data => ({ custom_metadata: { expires_at: date } });
  const storedKeys = async (part: string): Promise<string[]> =>
    (await backend.keys({ from: '', to: '~' })).filter((key) => key.includes(part));

  /** Lets time pass until the monitor has finished a round and the webhook's queue is empty. */
  async function pass(days = 0): Promise<void> {
    await clock.leap(days * DAY_MS);
    for (let round = 0; round < 3; round++) {
      await clock.leap(10_000);
      while ((await storedKeys('core/events/waiting/')).length > 0) await settled();
    }
  }
  async function eventsAfter(days = 0): Promise<string[]> {
    await pass(days);
    return delivered
      .splice(0)
      .map(({ event_type: type, event }) => `${type} ${event.metadata.path ?? ''}`)
      .sort();
  }
  async function gauges(): Promise<string[]> {
    const { Gauges: all } = JSON.parse(String((await ask('sys/metrics', {}, 'read')).body)) as {
      readonly Gauges: readonly { Name: string; Value: number; Labels: Record<string, string> }[];
    };
    return all
      .filter(({ Name, Value }) => Name === 'vault.secret.kv.expiry' && Value > 0)
      .map(({ Labels, Value }) => [Labels.namespace, Labels.mount_point, Labels.state, Value].join(' '))
      .sort();
  }
  /** A round over many secrets yields more often on a busy machine. */
  const gaugesBecome = (expected: readonly string[]) =>
    eventually('the gauges', async () => {
      expect(await gauges()).toEqual(expected);
      return true;
    });
  /** @param deleted part of the storage keys that are deleted meanwhile */
  async function restart(deleted?: string): Promise<void> {
    await clock.skipPauses(ask('sys/seal'));
    await settled();
    if (deleted)
      await backend.write({ epoch: 1, ops: (await storedKeys(deleted)).map((key) => ({ kind: 'delete', key })) });
    await clock.skipPauses(node.unseal());
  }

  beforeAll(() => new Promise<void>((resolve) => receiver.listen(0, '127.0.0.1', resolve)));
  afterAll(() => void receiver.close());
  beforeEach(async () => {
    [clock, backend, delivered.length] = [new ManualClock(), new InmemBackend(), 0];
    node = await wholeNode(backend, 1 << 20, clock);
    await ask('sys/mounts/kv', { type: 'kv-v2' });
    await ask('sys/events/config', { allowed_internal_addresses: '127.0.0.1/32' });
    const url = `http://127.0.0.1:${String((receiver.address() as AddressInfo).port)}/`;
    await ask('sys/events/webhooks/expiry', { url, event_types: 'kv-v2/expir*' });
    await ask('kv/data/app', { data: { password: 'hunter2' } });
    await pass();
  });
  afterEach(() => clock.skipPauses(node.close()));

  it('send one event before and one at the date, also across restarts, and block no read', async () => {
    const date = inDays(40);
    await ask('kv/metadata/app', dated(date));
    expect(await eventsAfter(9)).toEqual([]);
    expect(await gauges()).toEqual(['root kv/ valid 1']);
    await pass(1);
    expect(delivered).toMatchObject([{ event: { metadata: { expires_at: date, modified: 'false' } } }]);
    expect(JSON.stringify(delivered)).not.toContain('hunter2');
    expect(await eventsAfter()).toEqual(['kv-v2/expiring kv/data/app']);
    await restart();
    await ask('kv/metadata/app', { custom_metadata: { owner: 'ann' } }, 'patch');
    expect(await eventsAfter(29)).toEqual([]);
    expect(await eventsAfter(1)).toEqual(['kv-v2/expired kv/data/app']);
    await restart('secret-expiry-indexed');
    expect(await eventsAfter(1)).toEqual([]);
    expect(await gauges()).toEqual(['root kv/ expired 1']);
    expect((await ask('kv/data/app', {}, 'read')).body).toContain('hunter2');
  });

  it('start again with a new date, and leave nothing behind', async () => {
    expect(await storedKeys('/expiry/')).toEqual([]);
    await ask('kv/metadata/app', dated(inDays(-1)));
    await ask('kv/metadata/other', dated(inDays(50)));
    expect(await eventsAfter()).toEqual(['kv-v2/expired kv/data/app']);
    await ask('kv/metadata/app', dated(inDays(5)), 'patch');
    expect(await eventsAfter()).toEqual(['kv-v2/expiring kv/data/app']);
    await ask('kv/metadata/app', dated(null), 'patch');
    await ask('kv/metadata/other', {}, 'delete');
    expect([await eventsAfter(), await gauges(), await storedKeys('/expiry/')]).toEqual([[], [], []]);
  });

  it('follow imports, copies and moves of secrets, and moved and disabled mounts', async () => {
    await ask('kv/import/a', { current_version: 1, versions: { 1: { data: { b: 1 } } }, ...dated(inDays(40)) });
    await pass();
    expect(await gauges()).toEqual(['root kv/ valid 1']);
    await ask('sys/secrets/copy', { from: 'kv/a', to: 'kv/copied' });
    await ask('sys/secrets/move', { from: 'kv/a', to: 'kv/moved' });
    await ask('sys/remount', { from: 'kv', to: 'new' });
    await pass();
    expect(await eventsAfter(20)).toEqual(['kv-v2/expiring new/data/copied', 'kv-v2/expiring new/data/moved']);
    await ask('sys/mounts/new', {}, 'delete');
    expect([await eventsAfter(), await gauges(), await storedKeys('/expiry/')]).toEqual([[], [], []]);
  });

  it('are found in storage without an index, also in a namespace that is not loaded', async () => {
    await ask('sys/namespaces/team');
    await ask('team/sys/mounts/kv', { type: 'kv-v2' });
    for (let at = 0; at < 70; at++) await ask(`team/kv/metadata/${String(at)}`, dated(inDays(at + 0.5)));
    await restart('expiry');
    await clock.leap(10_000);
    await gaugesBecome(['team/ kv/ expiring 30', 'team/ kv/ valid 40']);
    await pass(65);
    await gaugesBecome(['team/ kv/ expired 65', 'team/ kv/ expiring 5']);
  });

  it('may be unreadable, which warns and keeps the status 204', async () => {
    const { status, headers } = await ask('kv/metadata/app', dated('next spring'));
    expect([status, headers['x-coffer-warning']]).toEqual([204, expect.stringContaining('"expires_at"')]);
    expect([await eventsAfter(), await gauges()]).toEqual([[], ['root kv/ unreadable 1']]);
  });

  it('can be set by a tenant over its quota, like other small updates', async () => {
    await ask('sys/namespaces/team');
    await ask('team/sys/mounts/kv', { type: 'kv-v2' });
    await ask('team/kv/data/app', { data: {} });
    await ask('sys/quotas/tenant/team', { max_storage_bytes: 1 });
    await expect(ask('team/kv/metadata/new', dated(inDays(1)))).rejects.toThrow('tenant quota exceeded');
    await ask('team/kv/metadata/app', dated(inDays(1)));
    await pass();
    await gaugesBecome(['team/ kv/ expiring 1']);
  });

  it('fit the longest name', async () => {
    const [key = ''] = await storedKeys('/metadata/app');
    await ask(`kv/metadata/app${'x'.repeat(KEY_BYTES_MAX - key.length)}`, dated(inDays(1)));
    expect(await eventsAfter()).toHaveLength(1);
  });
});
