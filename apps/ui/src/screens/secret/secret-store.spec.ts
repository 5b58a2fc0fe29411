import { jest } from '@jest/globals';
import { storeOf } from './secret-store.ts';
import type { Known } from './use-secret.ts';

const PLACE = { mount: { path: 'kv/', type: 'kv', description: '', options: { version: '2' } }, path: 'app' };
const PATCHER = { mayPatch: true, mayRead: false, headSource: 'subkeys' } as Known;

beforeAll(() => {
  const storage = { getItem: () => null, setItem: () => undefined };
  Object.assign(globalThis, {
    location: { origin: 'http://127.0.0.1' },
    localStorage: storage,
    sessionStorage: storage,
  });
});
afterAll(() => {
  for (const name of ['location', 'localStorage', 'sessionStorage']) Reflect.deleteProperty(globalThis, name);
});

/** Responds to a read with 404, and to a write with a new version. @returns the writes, as they are sent */
function recordWrites(): readonly unknown[] {
  const writes: unknown[] = [];
  jest.spyOn(globalThis, 'fetch').mockImplementation((_, { method, body, headers } = {}) => {
    const missing = Response.json({ errors: [] }, { status: 404, headers: { 'x-coffer-etag': 'of the read' } });
    if (method === 'GET') return Promise.resolve(missing);
    const { options } = JSON.parse(body as string) as { options?: object };
    writes.push({ method, options, etag: new Headers(headers).get('x-coffer-if-match') });
    return Promise.resolve(Response.json({ data: { version: 4 } }));
  });
  return writes;
}

describe('a write without a read of the values', () => {
  it('names the time of the version that it patches', async () => {
    const writes = recordWrites();
    await storeOf(PLACE, PATCHER).patch?.({ A: '1' }, { exists: true, version: 3, writtenAt: 'first' });
    expect(writes).toEqual([{ method: 'PATCH', options: { cas: 3, cas_created_time: 'first' }, etag: null }]);
  });

  it('says that the version which it follows is deleted', async () => {
    const writes = recordWrites();
    await storeOf(PLACE, PATCHER).write('{}', { exists: false, version: 3 });
    expect(writes).toEqual([{ method: 'POST', options: { cas: 3, cas_created_time: 'deleted' }, etag: null }]);
  });

  it('does not carry the ETag of the metadata', async () => {
    recordWrites();
    const store = storeOf(PLACE, { ...PATCHER, headSource: 'metadata' });
    expect(await store.readHead?.()).toMatchObject({ exists: false, etag: undefined });
  });

  it('is not sent to KV version 1', async () => {
    const writes = recordWrites();
    const place = { ...PLACE, mount: { ...PLACE.mount, options: { version: '1' } } };
    const write = storeOf(place, PATCHER).write('{}', { exists: true, version: 0 });
    await expect(write).rejects.toThrow('cannot make this write conditional');
    expect(writes).toEqual([]);
  });
});
