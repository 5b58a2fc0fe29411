import { silentLog, systemClock } from '@coffer/kernel';
import type { Group, RemoteStore } from '../remote-store.ts';
import { KubernetesClient } from './kubernetes-client.ts';
import type { KubernetesTransport } from './kubernetes-client.ts';
import { kubernetesStore } from './open-kubernetes.ts';
import { SecretsApi } from './secrets-api.fixture.ts';

let api: SecretsApi;
let url: string;
const opened: { close(): unknown }[] = [];

beforeEach(async () => {
  api = new SecretsApi();
  url = await api.open();
});

afterEach(async () => {
  for (const one of opened.splice(0)) await one.close();
  api.close();
});

const transport: KubernetesTransport = {
  async send({ method, path, body }) {
    const response = await fetch(url + path, { method, body: body ? JSON.stringify(body) : null });
    return { status: response.status, headers: {}, body: await response.bytes() };
  },
  close: () => undefined,
};
const connection = () => ({ namespace: 'default', requestMsMax: 60_000, connect: () => transport });

async function open(): Promise<RemoteStore> {
  const store = kubernetesStore({ ...connection(), path: 'x' }, systemClock, silentLog);
  opened.push(store);
  await store.open();
  return store;
}

const groupOf = (epoch: number, after: number, key: string, value: string): Group => ({
  id: crypto.randomUUID(),
  ...{ epoch, after, batches: [[key]] },
  changes: new Map([[key, Buffer.from(value)]]),
});

async function textsOf(store: RemoteStore, ...keys: readonly string[]): Promise<readonly string[]> {
  const found = await Promise.all(keys.map((key) => store.get(key)));
  return found.map(({ value }) => Buffer.from(value ?? []).toString());
}

it.each([
  [409, 'Conflict'],
  [404, 'NotFound'],
])('does not take the answer %i %s to a new object for one that is there', async (code, reason) => {
  const client = new KubernetesClient(connection(), systemClock, silentLog);
  opened.push(client);
  const object = { metadata: { name: 'a' } };
  api.refuses = () => ({ code, reason });
  await expect(client.create('secrets', object)).rejects.toMatchObject({ name: 'Unreachable' });
  api.refuses = () => undefined;
  expect(await client.create('secrets', object)).toMatchObject(object);
  expect(await client.create('secrets', object)).toBeUndefined();
});

it('replaces no head whose group could not be kept elsewhere', async () => {
  const store = await open();
  await store.claim(1);
  api.refuses = (name) => (name.includes('-log-') ? { code: 409, reason: 'Conflict' } : undefined);
  expect(await store.commit(groupOf(1, 0, 'a', 'one'))).toBe(true);
  const next = groupOf(1, 1, 'b', 'two');
  await expect(store.commit(next)).rejects.toMatchObject({ name: 'Unreachable' });
  api.refuses = () => undefined;
  expect(await store.commit(next)).toBe(true);
  expect(await textsOf(await open(), 'a', 'b')).toEqual(['one', 'two']);
});

it.each([
  ['all objects', () => false],
  ['the head alone', (name: string) => !name.endsWith('-head')],
])('keeps each group after a backup of %s was restored under it', async (_, stays) => {
  const store = await open();
  await store.claim(1);
  await store.commit(groupOf(1, 0, 'a', 'one'));
  const restore = api.backup();
  for (const after of [1, 2, 3]) await store.commit(groupOf(1, after, 'b', 'of a time that is over'));
  restore(stays);
  const { index } = await store.claim(2);
  expect(index).toBe(1);
  for (const [at, key] of ['b', 'c', 'd'].entries())
    expect(await store.commit(groupOf(2, index + at, key, key))).toBe(true);
  expect(await textsOf(await open(), 'a', 'b', 'c', 'd')).toEqual(['one', 'b', 'c', 'd']);
});

it('notices that a restore and a large group have replaced its newest group', async () => {
  const [writer, reader] = [await open(), await open()];
  await writer.claim(1);
  await writer.commit(groupOf(1, 0, 'a', 'one'));
  const restore = api.backup();
  await writer.commit(groupOf(1, 1, 'a', 'lost'));
  expect(await textsOf(reader, 'a')).toEqual(['lost']);
  restore();
  await writer.claim(2);
  await writer.commit(groupOf(2, 1, 'large', 'x'.repeat(writer.limits.bytesAtOnce * 2)));
  expect(await textsOf(reader, 'a')).toEqual(['one']);
});

describe('a refusal of Kubernetes', () => {
  function clientOf(status: number, body: object | string): KubernetesClient {
    const response = { status, headers: {}, body: Buffer.from(JSON.stringify(body)) };
    const connect = (): KubernetesTransport => ({ ...transport, send: () => Promise.resolve(response) });
    return new KubernetesClient({ ...connection(), connect }, systemClock, silentLog);
  }
  const object = { metadata: { name: 'a' } };

  it.each([
    [403, 'permissions', { message: 'User "a" cannot update resource "secrets"' }],
    [401, 'permissions', { message: 'Unauthorized' }],
    [403, 'capacity', { message: 'secrets "a" is forbidden: exceeded quota: objects' }],
    [500, 'capacity', { message: 'etcdserver: mvcc: database space exceeded' }],
    [429, 'capacity', { message: 'Too many requests' }],
    [403, 'store', { message: 'it is being terminated', details: { causes: [{ reason: 'NamespaceTerminating' }] } }],
    [404, 'store', { message: 'namespaces "default" not found', reason: 'NotFound', details: { kind: 'namespaces' } }],
  ])('with status %i blames the %s: %j', async (status, repair, body) => {
    const client = clientOf(status, body);
    const expected = { repair, message: expect.stringContaining(body.message) as string };
    await expect(client.create('secrets', object)).rejects.toMatchObject(expected);
    await expect(client.replace('secrets', object)).rejects.toMatchObject(expected);
  });

  it("is no absence where it is a proxy's 404", async () => {
    await expect(clientOf(404, 'no route').read('secrets', 'a')).rejects.toMatchObject({ name: 'Unreachable' });
  });
});
