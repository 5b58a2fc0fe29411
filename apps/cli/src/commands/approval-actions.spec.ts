import { DENIED, coffer, scriptedServer } from '../cli.fixture.ts';

const server = await scriptedServer();
const route = (action: string): string => `POST sys/control-group/${action}`;

it.each([
  ['a current request', { data: { outdated: false } }, 0, 1],
  ['a request that it may not review', DENIED, 0, 1],
  ['an out-of-date request', { data: { outdated: true } }, 2, 0],
  ['a request whose review fails', [500, { errors: ['storage'] }], 2, 0],
])('approve, for %s, exits with %#', async (_, review, code, approvals) => {
  server.routes = { [route('review')]: review, [route('authorize')]: { data: { counted: true, approved: false } } };
  const result = await coffer('approval approve a1');
  expect([result.code, server.bodies(route('authorize')).length]).toEqual([code, approvals]);
  expect(result.out.includes('needs further approvals')).toBe(code === 0);
});

it.each([
  [true, [{ accessor: 'a1', resend: true }]],
  [false, []],
  [undefined, []],
])('resend, with outdated=%s, sends %j', async (outdated, sent) => {
  server.routes = { [route('review')]: { data: { outdated } }, [route('run')]: [204] };
  await coffer('approval resend a1');
  expect(server.bodies(route('run'))).toEqual(sent);
});

it.each([
  ['-format=json', 'review'],
  ['-format=json -show-values', 'review/values'],
])('show %s asks for %s', async (flags, action) => {
  await coffer(`approval show ${flags} a1`);
  expect(server.received.map((each) => each.route)).toEqual([route(action)]);
});

it.each(['collect', 'reject'])('%s reports no success after a 404', async (action) => {
  expect(await coffer(`approval ${action} a1`)).toMatchObject({ code: 2, out: '' });
});

it('lets other logins collect a request only if it has a reason', async () => {
  await coffer('write kv/a a=1');
  await coffer('write -reason=né kv/a a=1');
  expect(server.received.filter((each) => each.route === 'PUT kv/a').map(({ headers }) => headers)).toMatchObject([
    { 'x-coffer-approval': 'token' },
    { 'x-coffer-approval': 'request', 'x-coffer-reason': 'n%C3%A9' },
  ]);
});
