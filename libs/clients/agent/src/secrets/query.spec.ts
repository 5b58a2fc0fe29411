import { ApiClient } from '@coffer/api-client';
import { TestServer } from '../test-server.fixture.ts';
import { writeQuery } from './query.ts';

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
