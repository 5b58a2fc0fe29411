import { jest } from '@jest/globals';
import { storeOf } from './secret-store.ts';
import type { Known } from './use-secret.ts';

const PLACE = { mount: { path: 'kv/', type: 'kv', description: '', options: { version: '2' } }, path: 'app' };
const PATCHER = { mayPatch: true, mayRead: false, headSource: 'subkeys' } as Known;

let methods: unknown[];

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

/** Patches version 3 as it was written at `first`. */
function patch(writtenAt: string): Promise<number> | undefined {
  methods = [];
  const outline = { subkeys: {}, metadata: { version: 3, created_time: writtenAt } };
  jest.spyOn(globalThis, 'fetch').mockImplementation((_, { method } = {}) => {
    methods.push(method);
    return Promise.resolve(Response.json({ data: method === 'GET' ? outline : { version: 4 } }));
  });
  return storeOf(PLACE, PATCHER).patch?.({ A: '1' }, { exists: true, version: 3, writtenAt: 'first' });
}

describe('a patch without an ETag', () => {
  it('is sent to an unchanged secret', async () => {
    expect(await patch('first')).toBe(4);
  });

  it('is not sent to a secret that was recreated up to the same version', async () => {
    await expect(patch('second')).rejects.toMatchObject({ status: 409 });
    expect(methods).toEqual(['GET']);
  });
});
