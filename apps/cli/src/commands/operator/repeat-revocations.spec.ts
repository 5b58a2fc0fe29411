import { DENIED, HELD, coffer, jsonOf, scriptedServer } from '../../cli.fixture.ts';

const former = await scriptedServer();
const primary = await scriptedServer();
const [STATUS, REPORT] = ['GET sys/replication/dr/status', 'GET sys/replication/dr/secondary/lost-writes'];
const HEAD = { mode: 'primary', cluster_id: 'c', site_id: 'new', last_wal: 5 };
const COPY = { ...HEAD, mode: 'secondary', site_id: 'old', state: 'stream-wals', primaries: [{ node_id: 'new' }] };
const COMMAND = 'operator replication repeat-revocations -format=json -non-interactive';

const lost = (id: string, change: string, more = {}) => ({
  ...{ id, change, type: 'object', name: id, namespace: '', mount: '', status: 'open' },
  request: { method: 'POST', path: id, body: { accessor: id } },
  ...more,
});
const sent = (): string[] => primary.received.flatMap(({ route }) => /^POST (.*)/.exec(route)?.[1] ?? []);

/** The report is empty once the primary has accepted a request for each object. */
function report(objects: readonly ReturnType<typeof lost>[], more = {}): void {
  former.routes[REPORT] = () => ({
    data: { objects, complete: true, remaining: objects.length - sent().length, ...more },
  });
  for (const object of objects) {
    former.routes[`${REPORT}/${object.id}`] = { data: object };
    primary.routes[`POST ${object.namespace}${object.id}`] = [204];
  }
}

beforeEach(() => {
  former.routes[STATUS] = { data: { ...COPY, last_remote_wal: 5 } };
  primary.routes = { [STATUS]: { data: HEAD }, 'GET auth/token/lookup-self': { data: { accessor: 'own' } } };
});

it('sends each request once, in its namespace, and those last that would block the others', async () => {
  const inner = { namespace: 'a/b/' };
  report([
    lost('l1', 'locked'),
    lost('l2', 'locked', inner),
    lost('m', 'disabled'),
    lost('d', 'deleted'),
    lost('r', 'revoked'),
  ]);
  expect((await coffer(`${COMMAND} -yes ${primary.url}`)).code).toBe(0);
  expect(sent()).toEqual(['r', 'd', 'm', 'a/b/l2', 'l1']);
});

it('does not delete an object that the primary has changed since the report was read', async () => {
  report([lost('d', 'deleted')]);
  former.routes[`${REPORT}/d`] = { data: lost('d', 'deleted', { status: 'changed', request: undefined }) };
  expect([(await coffer(`${COMMAND} -yes ${primary.url}`)).code, sent()]).toEqual([2, []]);
});

it.each([
  ['without a confirmation', '', {}, 'r', '-yes'],
  ['to another cluster', ' -yes', { cluster_id: 'other' }, 'r', 'do not replicate to each other'],
  ['between two primaries', ' -yes', { mode: 'primary' }, 'r', 'both primaries'],
  ['by a copy that is behind', ' -yes -timeout=1ms', { last_remote_wal: 4 }, 'r', 'has not caught up'],
  ['with a token that it would revoke', ' -yes', {}, 'own', 'one of those to revoke'],
])('sends nothing %s', async (_, flags, status, id, message) => {
  report([lost(id, 'revoked')]);
  former.routes[STATUS] = { data: { ...COPY, last_remote_wal: 5, ...status } };
  expect([(await coffer(`${COMMAND}${flags} ${primary.url}`)).err, sent()]).toEqual([
    expect.stringContaining(message),
    [],
  ]);
});

it.each([[DENIED], [HELD]])('does not count a request with the response %j as repeated', async (response) => {
  report([lost('r', 'revoked')]);
  primary.routes['POST r'] = response;
  expect(await jsonOf(`${COMMAND} -yes ${primary.url}`)).toMatchObject({ repeated: [], failed: [{ id: 'r' }] });
});

it('fails for an incomplete report, and for none', async () => {
  expect((await coffer(`${COMMAND} ${primary.url}`)).code).toBe(2);
  report([], { complete: false });
  expect((await coffer(`${COMMAND} ${primary.url}`)).code).toBe(2);
});
