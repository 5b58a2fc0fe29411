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
