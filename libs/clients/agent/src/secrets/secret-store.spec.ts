import { ManualClock, until } from '@coffer/testing';
import { USUAL_SETTINGS } from '../config/read-templates.ts';
import { TestServer } from '../test-server.fixture.ts';
import { readQuery } from './query.ts';
import type { Found, Query } from './query.ts';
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

  it('are asked for a few at a time, but do not wait for slow ones', async () => {
    const ignore = () => undefined;
    const clock = new ManualClock();
    const events = { changed: ignore, refused: ignore, gaveUp: ignore };
    const store = new SecretStore(server.world(clock), USUAL_SETTINGS, events);
    const pending: ((found: Found) => void)[] = [];
    const ask = (): Promise<Found> => new Promise((resolve) => pending.push(resolve));
    for (let number = 0; number < 30; number++) store.look({ key: String(number), ask });
    await clock.advance(1);
    expect(pending).toHaveLength(8);
    pending[0]?.({ value: 'a', answer: {} });
    await clock.advance(1);
    expect(pending).toHaveLength(9);
    await clock.advance(260);
    expect(pending).toHaveLength(17);
    store.stop();
    await clock.advance(1000);
    expect(pending).toHaveLength(17);
  });

  it('share the mount lookup of their folder, but not with a later query', async () => {
    const ignore = () => undefined;
    const events = { changed: ignore, refused: ignore, gaveUp: ignore };
    const store = new SecretStore(server.world(new ManualClock()), USUAL_SETTINGS, events);
    let version = '1';
    let lookups = 0;
    server.answer = ({ request }) => {
      if (!request.includes('/sys/')) return { body: { data: { request } } };
      lookups++;
      return { body: { data: { path: 'kv/', options: { version } } } };
    };
    const queries = Array.from({ length: 30 }, (_, number) => readQuery(`kv/app/${String(number)}`));
    await until(() => queries.filter((each) => store.look(each)).length === queries.length);
    expect(lookups).toBe(8);
    version = '2';
    const later = readQuery('kv/app/later');
    await until(() => store.look(later) !== undefined);
    store.stop();
    expect(server.seen.at(-1)?.request).toBe('GET /v1/kv/data/app/later');
  });

  it('keep a valid certificate across a login, unless it has a lease', async () => {
    const ignore = () => undefined;
    const world = server.world();
    const store = new SecretStore(world, USUAL_SETTINGS, { changed: ignore, refused: ignore, gaveUp: ignore });
    const data = { certificate: 'PEM', expiration: world.clock.nowMs() / 1000 + 3600 };
    const queries = ['', 'pki/issue/web/1'].map((lease_id): Query => ({
      key: lease_id,
      ask: ({ settings }) => Promise.resolve({ value: String(settings.token), answer: { data, lease_id } }),
    }));
    const values = () => queries.map((each) => store.look(each)?.value);
    for (const token of ['former', 'next']) {
      store.useToken(token);
      await until(() => values()[1] === token);
    }
    const kept = values();
    store.stop();
    expect(kept).toEqual(['former', 'next']);
  });
});
