import { Secret, systemRandom } from '@coffer/kernel';
import { NEVER_ABORTED, isStreamed } from '@coffer/sdk';
import { InmemBackend } from '@coffer/storage';
import { ManualClock } from '@coffer/testing';
import { wholeNode } from './whole-node.fixture.ts';
import type { Data, WholeNode } from './whole-node.fixture.ts';

interface Heard {
  readonly event_type: string;
  readonly namespace?: string;
  readonly event: { readonly metadata: Readonly<Record<string, string>> };
}

describe('events', () => {
  const clock = new ManualClock();
  let node: WholeNode;
  const open: AsyncIterator<Uint8Array>[] = [];

  beforeAll(async () => {
    node = await wholeNode(new InmemBackend(), 1 << 20, clock);
    await write('sys/namespaces/team');
    await write('sys/mounts/kv', { type: 'kv-v2' });
    await write('sys/mounts/kv', { type: 'kv' }, 'team');
  });
  afterEach(async () => {
    for (const messages of open.splice(0)) await messages.return?.();
  });
  afterAll(() => node.close());

  async function ask(operation: 'update' | 'read' | 'delete' | 'list', path: string, data: Data = {}, namespace = '') {
    const located = await node.node.namespaces.resolve(namespace, path);
    const { status, body } = await node.handle(located, node.rootToken, operation, data);
    const text = typeof body === 'string' ? body : '';
    return { status, text, data: text === '' ? {} : ((JSON.parse(text) as { readonly data?: Data }).data ?? {}) };
  }
  const write = async (path: string, data: Data = {}, namespace = ''): Promise<Data> => {
    const answer = await ask('update', path, data, namespace);
    if (answer.status >= 300) throw new Error(`${path}: ${String(answer.status)} ${answer.text}`);
    return answer.data;
  };

  /** Asks as the gateway does for a client that wants a WebSocket. */
  async function subscribe(type: string, data: Data = {}, token = node.rootToken, upgrade = 'websocket') {
    const located = await node.node.namespaces.resolve('', `sys/events/subscribe/${type}`);
    const rendered = await node.pipeline.handle({
      id: systemRandom.uuid(),
      operation: 'read',
      ...located,
      data: { json: true, ...data },
      token: new Secret(token),
      headers: { upgrade },
      connection: { remoteAddress: '127.0.0.1', remotePort: 1 },
      deadlineMs: clock.monotonicMs() + 60_000,
      signal: NEVER_ABORTED,
      noForwarding: true,
      allowStale: false,
    });
    if (!isStreamed(rendered.body)) return { status: rendered.status, text: String(rendered.body), next: undefined };
    const messages = rendered.body[Symbol.asyncIterator]();
    open.push(messages);
    const next = async (): Promise<Heard | undefined> => {
      const { value } = (await messages.next()) as { readonly value?: Uint8Array };
      return value && (JSON.parse(Buffer.from(value).toString()) as { readonly data: Heard }).data;
    };
    return { status: rendered.status, text: '', next };
  }
  const tokenFor = async (policy: string): Promise<string> => {
    await write('sys/policies/acl/listener', { policy });
    const located = await node.node.namespaces.resolve('', 'auth/token/create');
    const { body } = await node.handle(located, node.rootToken, 'update', { policies: ['listener'] });
    return (JSON.parse(String(body)) as { readonly auth: { readonly client_token: string } }).auth.client_token;
  };

  it('tell what a mount did, with Vault’s members', async () => {
    const { status, next } = await subscribe('kv-v2/data-write');
    await write('kv/data/app', { data: { a: 1 } });
    expect(status).toBe(101);
    expect(await next?.()).toEqual({
      event_type: 'kv-v2/data-write',
      event: {
        id: expect.any(String),
        metadata: {
          current_version: '1',
          data_path: 'kv/data/app',
          modified: 'true',
          oldest_version: '0',
          operation: 'data-write',
          path: 'kv/data/app',
          vault_index: expect.any(String),
        },
      },
      plugin_info: {
        mount_class: 'secret',
        mount_accessor: expect.stringMatching(/^kv_/),
        mount_path: 'kv/',
        plugin: 'kv',
        version: '2',
      },
    });
  });

  it('tell nothing of a write that was refused', async () => {
    const { next } = await subscribe('kv*');
    expect((await ask('update', 'kv/data/app', { data: {}, options: { cas: 99 } })).status).toBe(400);
    await write('kv/data/next', { data: {} });
    expect((await next?.())?.event.metadata.path).toBe('kv/data/next');
  });

  it('tell of secrets that are moved', async () => {
    await write('kv/data/old', { data: {} });
    const { next } = await subscribe('kv*');
    await write('sys/secrets/move', { from: 'kv/old', to: 'kv/new' });
    const told = [await next?.(), await next?.()].map((event) => [event?.event_type, event?.event.metadata.path]);
    expect(told).toEqual([
      ['kv-v2/metadata-delete', 'kv/metadata/old'],
      ['kv-v2/data-write', 'kv/data/new'],
    ]);
  });

  it('are of the own namespace, and of those that are asked for', async () => {
    const [own, all] = [await subscribe('kv*'), await subscribe('kv*', { namespaces: ['*'] })];
    await write('kv/a', { b: 1 }, 'team');
    await write('kv/data/a', { data: {} });
    expect(await own.next?.()).toMatchObject({ event_type: 'kv-v2/data-write' });
    expect(await all.next?.()).toMatchObject({ event_type: 'kv-v1/write', namespace: 'team/' });
  });

  it('are judged for each path by the policies of the moment', async () => {
    const rules = (path: string, types: string): string => `
      path "sys/events/subscribe/kv*" { capabilities = ["read"] }
      path "${path}" { capabilities = ["subscribe"] subscribe_event_types = ["${types}"] }`;
    const token = await tokenFor(rules('kv/data/mine/*', 'kv-v2/data-*'));
    const { next } = await subscribe('kv*', {}, token);
    for (const path of ['data/others', 'metadata/mine/a', 'data/mine/a'])
      await write(`kv/${path}`, path.startsWith('data') ? { data: {} } : { max_versions: 3 });
    expect((await next?.())?.event.metadata.path).toBe('kv/data/mine/a');
    await write('sys/policies/acl/listener', { policy: rules('kv/data/others', '*') });
    for (const path of ['data/mine/a', 'data/others']) await write(`kv/${path}`, { data: {} });
    expect((await next?.())?.event.metadata.path).toBe('kv/data/others');
  });

  it('end with the token, and with the right to subscribe', async () => {
    const policy = 'path "sys/events/subscribe/*" { capabilities = ["read"] }';
    const token = await tokenFor(policy);
    const first = await subscribe('kv*', {}, token);
    await write('auth/token/revoke', { token });
    expect(await first.next?.()).toBeUndefined();
    const second = await subscribe('kv*', {}, await tokenFor(policy));
    await write('sys/policies/acl/listener', { policy: 'path "kv/*" { capabilities = ["read"] }' });
    const end = second.next?.();
    await clock.advance(5000);
    expect(await end).toBeUndefined();
  });

  it('are written while somebody listens, and for ten minutes after', async () => {
    const stored = async (): Promise<number> => (await ask('list', 'sys/raw/core/events/live')).status;
    const { next } = await subscribe('kv*');
    await clock.advance(3_600_000);
    await write('kv/data/late', { data: {} });
    expect((await next?.())?.event.metadata.path).toBe('kv/data/late');
    expect(await stored()).toBe(200);
  });

  it.each([
    ['kv*', { filter: 'path == "x"' }, 'websocket', 'filter: expected one of event_type'],
    ['kv*', {}, '', 'requires a WebSocket'],
    ['kv*', { namespaces: Array.from({ length: 101 }, () => 'a') }, 'websocket', 'expected at most 20 event types'],
  ])('refuse %j with %j', async (type, data, upgrade, text) => {
    const answer = await subscribe(type, data, node.rootToken, upgrade);
    expect([answer.status, answer.text]).toEqual([400, expect.stringContaining(text)]);
  });

  describe('webhooks', () => {
    it('warns of each namespace that does not exist, and of no pattern', async () => {
      const namespaces = ['team', '/team/', 'taem', 'team/sub', 'later-*'];
      const { text } = await ask('update', 'sys/events/webhooks/typo', { url: 'https://example.com/', namespaces });
      await ask('delete', 'sys/events/webhooks/typo');
      expect((JSON.parse(text) as Data).warnings).toEqual([
        expect.stringContaining('no namespace "taem"'),
        expect.stringContaining('no namespace "team/sub"'),
      ]);
    });

    it('are written, shown without their secret, listed and deleted', async () => {
      const made = await write('sys/events/webhooks/a', { url: 'https://example.com/hook', event_types: 'kv*' });
      expect(made).toEqual({ secret: expect.stringMatching(/^whsec_/) });
      expect(await write('sys/events/webhooks/a', { filter: 'namespace is empty' })).toEqual({});
      expect((await ask('read', 'sys/events/webhooks/a')).data).toEqual({
        name: 'a',
        url: 'https://example.com/hook',
        owner: { client_name: 'token', entity_id: '', since: expect.any(String) },
        event_types: ['kv*'],
        namespaces: [],
        filter: 'namespace is empty',
        ca_pem: '',
        waiting: 0,
        missed: 0,
        failed_attempts: 0,
        last_error: '',
        last_delivery: null,
      });
      expect((await ask('list', 'sys/events/webhooks')).data).toEqual({ keys: ['a'] });
      expect((await ask('list', 'sys/events/webhooks', {}, 'team')).status).toBe(404);
      expect((await ask('delete', 'sys/events/webhooks/a')).status).toBe(204);
      expect((await ask('read', 'sys/events/webhooks/a')).status).toBe(404);
    });

    it.each([
      [{}, 'url must start with https:// or http://'],
      [{ url: 'ftp://example.com' }, 'url must start with https:// or http://'],
      [{ url: 'https://a:b@example.com' }, 'url cannot contain a username or password'],
      [{ url: 'http://127.0.0.1:8200/v1/sys/seal' }, 'url: 127.0.0.1 is a private address'],
      [{ url: 'http://0x7f.1/' }, 'url: 127.0.0.1 is a private address'],
      [{ url: 'http://[::ffff:169.254.169.254]/' }, 'is a private address'],
      [{ url: 'http://LocalHost./' }, 'is a private address'],
      [{ url: 'https://example.com', secret: 'short' }, 'secret: expected'],
      [{ url: 'https://example.com', filter: 'operation matches "a"' }, '\\"matches\\" is not supported'],
      [{ url: 'https://example.com', ca_pem: 'ca.pem' }, 'ca_pem: expected certificates in PEM'],
      [{ url: 'https://example.com', event_types: [] }, 'event_types cannot be empty'],
      [{ url: `https://example.com/${'a'.repeat(32_768)}` }, 'expected at most 32768 bytes for all fields together'],
    ])('refuse %j', async (data, text) => {
      const { status, text: told } = await ask('update', 'sys/events/webhooks/wrong', data);
      expect([status, told]).toEqual([400, expect.stringContaining(text)]);
    });

    it('keep what waits, and go with their namespace', async () => {
      await write('sys/namespaces/gone');
      await write('sys/mounts/kv', { type: 'kv' }, 'gone');
      await write('sys/events/config', { allowed_internal_addresses: '127.0.0.1' });
      await write('sys/events/webhooks/a', { url: 'http://127.0.0.1:9/' }, 'gone');
      await write('kv/a', { b: 1 }, 'gone');
      const state = (await ask('read', 'sys/events/webhooks/a', {}, 'gone')).data;
      expect(state).toMatchObject({ waiting: 1 });
      while ((await ask('read', 'sys/events/webhooks/a', {}, 'gone')).data.failed_attempts === 0)
        await new Promise((resolve) => setImmediate(resolve));
      const metrics = node.node.introspection.metrics('prometheus').split('\n');
      expect(metrics.filter((line) => line.startsWith('vault_events_webhooks'))).toEqual([
        'vault_events_webhooks_failing 1',
        'vault_events_webhooks_waiting 1',
      ]);
      expect((await ask('delete', 'sys/namespaces/gone')).status).toBeLessThan(300);
    });
  });
});
