import { LABEL_HEADER, TestServer } from './access/test-server.fixture.ts';
import type { Call } from './access/test-server.fixture.ts';

const WRITE = { method: 'POST', path: 'kv/app', body: { PORT: '81' } };

let server: TestServer;
let count = 0;

/** Sends a request. @returns its reply, and the reason in each of its audit entries */
async function send(call: Call, header?: string) {
  const label = String(count++);
  const headers = { [LABEL_HEADER]: label, ...(header !== undefined && { 'x-coffer-reason': header }) };
  const reply = await server.call({ ...call, headers });
  return { ...reply, reasons: server.audited(label).map(({ request }) => request.reason) };
}

beforeAll(async () => {
  server = await TestServer.start();
  await server.write('sys/mounts/kv', { type: 'kv' });
  await server.write('sys/namespaces/team');
});
afterAll(() => server.stop());

it.each<[string, Call, number]>([
  ['a write', WRITE, 204],
  ['a new token', { method: 'POST', path: 'auth/token/create' }, 200],
  ['a read in a namespace', { path: 'team/sys/mounts' }, 200],
  ['a request with an invalid token', { ...WRITE, token: 'unknown' }, 403],
  ['a request that is rejected before authentication', { ...WRITE, path: 'kv/folder/' }, 400],
  ['a request to no mount', { path: 'missing/app' }, 404],
])('logs the reason of %s', async (_, call, status) => {
  expect(await send(call, 'INC-42')).toMatchObject({ status, reasons: ['INC-42', 'INC-42'] });
});

it('logs the reason of a request that a policy denies, and a search returns it', async () => {
  const { auth } = await server.write('auth/token/create', { policies: ['default'] });
  for (const token of [auth.client_token, 'unknown']) {
    const path = `kv/denied-${String(count)}`;
    expect(await send({ path, token }, 'INC-43')).toMatchObject({ status: 403, reasons: ['INC-43', 'INC-43'] });
    const { data } = await server.write('sys/internal/audit/search', { path });
    expect(data.entries).toMatchObject([{ entry: { request: { reason: 'INC-43' } } }]);
  }
});

it.each(['🔑'.repeat(500), '$'.repeat(500), '"},\n{"type":"request"} \u001b[2J <b>100%'])(
  'logs any text as it is (%#)',
  async (reason) => {
    expect((await send(WRITE, encodeURIComponent(reason))).reasons).toEqual([reason, reason]);
  },
);

it.each([undefined, '', '%20'])('logs no reason for the header %j', async (header) => {
  expect((await send(WRITE, header)).reasons).toEqual([undefined, undefined]);
});

it.each([
  ['x'.repeat(4000), 'x'.repeat(500), 'at most 500 characters'],
  ['a%ff', 'a\ufffd', 'UTF-8 text'],
])('rejects a request whose reason cannot be logged whole (%#)', async (header, logged, expected) => {
  const { status, text, reasons } = await send({ ...WRITE, path: 'kv/rejected' }, header);
  expect({ status, reasons }).toEqual({ status: 400, reasons: [logged, logged] });
  expect(text).toContain(`X-Coffer-Reason: expected ${expected}`);
  expect((await server.call({ path: 'kv/rejected' })).status).toBe(404);
});

it.each([
  ['sys/checks/acknowledgements/backup', { reason: 'A trial' }],
  ['sys/control-group/reject', { accessor: 'unknown', reason: 'A trial' }],
])('logs the field "reason" of %s', async (path, body) => {
  expect((await send({ method: 'POST', path, body })).reasons).toEqual(['A trial', 'A trial']);
});

it.each(['kv/app', 'cubbyhole/app'])('does not take a key of the secret %s for a reason', async (path) => {
  const { reasons } = await send({ method: 'POST', path, body: { reason: 'a secret' } });
  expect(reasons).toEqual([undefined, undefined]);
});
