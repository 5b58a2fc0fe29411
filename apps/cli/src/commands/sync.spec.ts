import { DENIED, HELD, coffer, scriptedServer } from '../cli.fixture.ts';
import type { Received } from '../cli.fixture.ts';

const server = await scriptedServer();
const PATH = 'sys/sync/destinations/gh/ci/associations';
const ROW = { mount: 'kv', secret_name: 'app', sub_key: '', external_name: 'APP', last_error: '' };
const page = (status: string, more = {}) => ({
  data: { associated_secrets: { a: { ...ROW, sync_status: status } }, paused_reason: '', next: null, ...more },
});

it.each([
  ['a synced copy', page('SYNCED'), 0],
  ['a removed copy', page('UNSYNCED'), 0],
  ['a pending copy', page('PENDING'), 2],
  ['a failed copy', page('INTERNAL_VAULT_ERROR'), 2],
  ['a pause', page('SYNCED', { paused_reason: 'restore' }), 2],
  ['omitted associations', { ...page('SYNCED'), warnings: ['some are omitted'] }, 2],
  ['a denied read', DENIED, 2],
  ['a held read', HELD, 2],
  ['a missing destination', [404, { errors: [] }], 2],
  [
    'a failure on the second page',
    ({ query }: Received) => (query.after === 'a' ? page('PENDING') : page('SYNCED', { next: 'a' })),
    2,
  ],
])('sync status with %s', async (_, response, code) => {
  server.routes[`GET ${PATH}`] = response;
  expect((await coffer('sync status gh/ci')).code).toBe(code);
});

describe('sync preview', () => {
  const changes = (action: string) => ({ data: { changes: [{ sub_key: '', external_name: 'A', action, error: '' }] } });

  it.each([
    ['gh/ci', { mount: 'kv', secret_name: 'app', existing: true }],
    ['gh/ci team/kv/a/b', { mount: 'team/kv', secret_name: 'a/b', existing: false }],
    ['-adopt gh/ci', { mount: 'kv', secret_name: 'app', adopt: true }],
  ])('%s asks for %j', async (line, body) => {
    server.routes = {
      [`GET ${PATH}`]: page('SYNCED'),
      'GET sys/internal/ui/mounts': { data: { secret: { 'team/kv/': { type: 'kv' } }, auth: {} } },
      [`POST ${PATH}/preview`]: changes('create'),
    };
    expect((await coffer(`sync preview ${line}`)).code).toBe(0);
    expect(server.bodies(`POST ${PATH}/preview`)).toEqual([body]);
  });

  it.each([[changes('error')], [DENIED]])('fails with %j', async (response) => {
    server.routes = { [`GET ${PATH}`]: page('SYNCED'), [`POST ${PATH}/preview`]: response };
    expect((await coffer('sync preview gh/ci')).code).toBe(2);
  });
});
