import { ApiClient } from '@coffer/api-client';
import { TestServer } from '../test-server.fixture.ts';
import { listQuery, readQuery, writeQuery } from './query.ts';
import type { Query } from './query.ts';

describe('a write of a template', () => {
  const server = new TestServer();
  beforeAll(() => server.open());
  afterAll(() => server.close());

  it.each([
    ['2', 'kv/a', 'PUT /v1/kv/data/a', '{"data":{"b":"c"}}'],
    ['2', 'kv/data/a', 'PUT /v1/kv/data/a', '{"data":{"b":"c"}}'],
    ['1', 'kv/a', 'PUT /v1/kv/a', '{"b":"c"}'],
  ])('fits version %s of KV: %s', async (version, path, request, body) => {
    server.answer = () => ({ body: { data: { path: 'kv/', type: 'kv', options: { version } } } });
    await writeQuery(path, { b: 'c' }).ask(new ApiClient(server.world().settings));
    expect(server.seen.at(-1)).toMatchObject({ request, body });
  });
});

describe('reads and lists of a template', () => {
  const server = new TestServer();
  beforeAll(() => server.open());
  afterAll(() => server.close());

  /** @param stored the targets below a KV 2 mount that exist */
  function askWith(query: Query, ...stored: string[]): ReturnType<Query['ask']> {
    server.answer = ({ request }) => {
      if (request.includes('/sys/')) return { body: { data: { path: 'kv/', options: { version: '2' } } } };
      const found = stored.find((target) => request === `GET /v1/kv/${target}`);
      return found ? { body: { data: { keys: [found] } } } : { status: 404, body: { errors: [] } };
    };
    return query.ask(new ApiClient(server.world().settings));
  }

  it.each([
    ['kv/a%20b', ['data/a%20b']],
    ['kv/a%20b', ['data/a%2520b', 'data/a%20b']],
    ['kv/100%', ['data/100%25']],
    ['kv/a%3Fb?version=2', ['data/a%3Fb?version=2']],
    ['kv/a?b', ['data/a%3Fb', 'data/a?b=']],
    ['kv/a ', ['data/a%20', 'data/a']],
    [' kv/a \n', ['data/a']],
  ])('%j reads the first of %j', async (path, stored) => {
    expect((await askWith(readQuery(path), ...stored)).answer.data?.keys).toEqual([stored[0]]);
  });

  it('reads no other secret after a deletion, or through escaped dot segments', async () => {
    const query = readQuery('kv/a ');
    await askWith(query, 'data/a%20');
    await expect(askWith(query, 'data/a')).rejects.toThrow('no secret exists');
    await expect(askWith(readQuery('kv/keys/..%2Fa'), 'data/a')).rejects.toThrow('no secret exists');
  });

  it.each([
    ['kv/empty', []],
    ['kv/metadata/', ['metadata?list=true']],
    ['kv/data/a', ['metadata/data/a?list=true']],
    ['kv/a%20b', ['metadata/a%2520b?list=true']],
  ])('%j lists %j', async (path, stored) => {
    expect((await askWith(listQuery(path), ...stored)).value).toEqual(stored);
  });

  it.each([
    [404, { message: 'no route' }, 'Code: 404'],
    [200, { message: 'welcome' }, 'not a list'],
    [404, { errors: ['no handler for route "kv/a"'] }, 'no handler for route'],
    [200, { data: null, wrap_info: { token: 'pending' } }, 'needs approval'],
    [403, { errors: ['permission denied'] }, 'permission denied'],
  ])('does not take %d with %j for an empty folder', async (status, body, message) => {
    server.answer = () => ({ status, body });
    await expect(listQuery('kv/a').ask(new ApiClient(server.world().settings))).rejects.toThrow(message);
  });

  it('does not list the wrong path when the lookup of the mount is rate limited', async () => {
    server.answer = ({ request }) =>
      request.includes('/sys/')
        ? { status: 429, body: { errors: ['rate limit'] } }
        : { status: 404, body: { data: null } };
    await expect(listQuery('kv/a').ask(new ApiClient(server.world().settings))).rejects.toThrow('rate limit');
  });

  it('does not take a read that waits for approval for a secret without keys', async () => {
    server.answer = () => ({ body: { data: null, wrap_info: { token: 'pending' } } });
    await expect(readQuery('kv/a').ask(new ApiClient(server.world().settings))).rejects.toThrow('needs approval');
  });
});
