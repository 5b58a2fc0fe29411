import { until } from '@coffer/testing';
import { USUAL_SETTINGS } from '../config/read-templates.ts';
import { TestServer } from '../test-server.fixture.ts';
import type { Query } from './query.ts';
import { SecretStore } from './secret-store.ts';

describe('the secrets of templates', () => {
  const server = new TestServer();
  beforeAll(() => server.open());
  afterAll(() => server.close());

  const query: Query = {
    key: 'a',
    ask: async (client) => {
      const answer = (await client.send({ method: 'GET', path: 'kv/a' })) ?? {};
      return { value: String(answer.data?.of), answer };
    },
  };

  it.each([200, 403])('are asked for anew where another token came meanwhile: %d', async (status) => {
    const refused: string[] = [];
    const events = {
      changed: () => undefined,
      refused: (token: string) => void refused.push(token),
      gaveUp: () => undefined,
    };
    const store = new SecretStore(server.world(), USUAL_SETTINGS, events);
    server.answer = ({ token }) => {
      if (token !== 'former') return { body: { data: { of: token } } };
      store.useToken('next');
      return { status, body: { data: { of: token }, errors: [] } };
    };
    store.useToken('former');
    store.look(query);
    await until(() => store.look(query) !== undefined);
    expect(store.look(query)).toEqual({ value: 'next' });
    expect(refused).toEqual([]);
    store.stop();
  });
});
