import { HELD, coffer, scriptedServer } from '../cli.fixture.ts';

const server = await scriptedServer();
const ROUTE = 'POST sys/access/remove';
const LISTS = { access: [], services: [], secrets: [], remaining: [], unknown: [] };
const report = (more = {}) => ({
  data: { name: 'ann', fingerprint: 'f1', dry_run: false, removed: true, ...LISTS, ...more },
});

it.each([
  ['ann', { dry_run: true, include_services: false, confirm_self: false }],
  ['-yes -fingerprint=f1 ann', { dry_run: false, fingerprint: 'f1', include_services: false, confirm_self: false }],
  ['-yes -include-services ann', { dry_run: false, include_services: true, confirm_self: false }],
  ['-yes -confirm-self ann', { dry_run: false, include_services: false, confirm_self: true }],
])('%s sends %j', async (line, body) => {
  server.routes[ROUTE] = report();
  await coffer(`access remove ${line}`);
  expect(server.bodies(ROUTE)).toEqual([{ name: 'ann', ...body }]);
});

it.each([
  ['a removal', report(), 0, 'Success!'],
  ['a preview', report({ dry_run: true, removed: false }), 0, 'run it again with -yes -fingerprint=f1'],
  ['an unfinished removal', report({ removed: false }), 2, 'is unfinished'],
  ['an unconfirmed removal', [503, { errors: ['no secondary'], ...report() }], 2, '* no secondary'],
  ['a held request', HELD, 2, 'needs approval'],
  ['unknown access', report({ unknown: ['LDAP'] }), 0, 'Remaining: none known'],
])('reports %s', async (_, response, expected, message) => {
  server.routes[ROUTE] = response;
  const { code, out, err } = await coffer('access remove -yes ann');
  expect([code, out + err]).toEqual([expected, expect.stringContaining(message)]);
});

it('lets no name become a formula or an escape sequence', async () => {
  server.routes[ROUTE] = report({
    access: [{ type: 'user', namespace: '', name: '=1', status: '', detail: '\u001b[2J' }],
  });
  expect((await coffer('access remove -csv ann')).out).toMatch(/^access,user,"?'=1/m);
  expect((await coffer('access remove ann')).out).not.toContain('\u001b');
});
