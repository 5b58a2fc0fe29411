import { coffer, scriptedServer } from '../cli.fixture.ts';
import type { Received } from '../cli.fixture.ts';

const server = await scriptedServer();

it.each([
  ['auth move old/ new/', 'auth/old/', 'auth/new/'],
  ['auth move auth/old/ auth/new/', 'auth/old/', 'auth/new/'],
  ['auth move oauth/old /auth/new', 'auth/oauth/old/', 'auth/new/'],
  ['auth move old team/auth/new', 'auth/old/', 'team/auth/new/'],
  ['secrets move old new', 'old/', 'new/'],
])('%s moves %s to %s', async (line, from, to) => {
  const bodies: unknown[] = [];
  server.routes = {
    'POST sys/remount': ({ body }: Received) => {
      bodies.push(body);
      return { data: { migration_id: 'id' } };
    },
    'GET sys/remount/status/id': { data: { migration_info: { status: 'success' } } },
  };
  expect((await coffer(line)).code).toBe(0);
  expect(bodies).toEqual([{ from, to }]);
});
