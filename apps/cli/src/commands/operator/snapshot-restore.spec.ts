import { coffer, fileWith, scriptedServer } from '../../cli.fixture.ts';

const server = await scriptedServer();
const [HOLD, RESTORE] = ['GET sys/storage/raft/restore-hold', 'POST sys/storage/raft/snapshot'];
const CURRENT = { data: { held: false } };
const FILE = fileWith('backup.snap', 'snapshot');

it.each([
  ['-repeat-revocations', CURRENT, { data: { complete: true } }, 0, [{ repeat_revocations: 'true' }]],
  ['-repeat-revocations', CURRENT, { data: { complete: false } }, 3, [{ repeat_revocations: 'true' }]],
  ['-repeat-revocations', CURRENT, [204], 3, [{ repeat_revocations: 'true' }]],
  ['-repeat-revocations', [404, { errors: [] }], [204], 2, []],
  ['-yes', CURRENT, [204], 0, [{}]],
  ['-yes', CURRENT, { data: { complete: false } }, 3, [{}]],
  ['-repeat-revocations=false', CURRENT, [204], 0, [{ repeat_revocations: 'false' }]],
  ['-take-over', CURRENT, [204], 0, [{ take_over: 'true' }]],
  ['-hold', CURRENT, [204], 0, [{ hold: 'true' }]],
  ['-hold', [404, { errors: [] }], [204], 2, []],
  ['-skip-seal-check', CURRENT, [204], 1, []],
  ['-yes', CURRENT, { data: { usable: false } }, 2, [{}]],
])('%s, with the status %j and the result %j, exits with %d', async (flag, status, result, code, queries) => {
  server.routes = { [HOLD]: status, [RESTORE]: result };
  expect((await coffer(`operator raft snapshot restore ${flag} ${FILE}`)).code).toBe(code);
  expect(server.received.filter(({ route }) => route === RESTORE).map(({ query }) => query)).toEqual(queries);
});

it('sends a dry run only to its own route, and prints each outcome', async () => {
  const place = { namespace: 'team/', mount: 'database/' };
  const objects = [
    { outcome: 'kept', kind: 'root-credential', ...place, name: 'main' },
    { outcome: 'left_behind', kind: 'created lease', ...place, name: 'creds/1', details: { username: 'v-app' } },
  ];
  const data = { complete: false, usable: true, objects, omitted_count: 2, warning: 'Mind this.' };
  server.routes = { [`${RESTORE}-dry-run`]: { data }, [RESTORE]: [204] };
  const { code, out } = await coffer(`operator raft snapshot restore -dry-run -force -hold ${FILE}`);
  expect(code).toBe(0);
  expect(out).toMatch(/nothing was changed.*be kept:.*team\/database\/ +main.*left behind.*username=v-app/s);
  expect(out).toMatch(/2 more.*Mind this.*may be valid again/s);
  expect(server.received).toMatchObject([{ route: `${RESTORE}-dry-run`, query: { force: 'true', hold: 'true' } }]);
});

it('restores nothing on a server that has no dry run', async () => {
  server.routes = { [`${RESTORE}-dry-run`]: [404, { errors: [] }], [RESTORE]: [204] };
  expect((await coffer(`operator raft snapshot restore -dry-run ${FILE}`)).code).toBe(2);
  expect(server.received.map(({ route }) => route)).not.toContain(RESTORE);
});

it('prints what was kept, also if nothing was repeated', async () => {
  server.routes = { [RESTORE]: { data: { complete: true, kept: { password: 1 }, repeated: {} } } };
  const { code, out } = await coffer(`operator raft snapshot restore ${FILE}`);
  expect([code, out]).toEqual([0, expect.stringContaining('Kept: 1 password')]);
});
