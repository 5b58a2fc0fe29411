import { once } from 'node:events';
import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { ResponseTooLarge, boundedRequest } from './http-request.ts';
import { outboundAgent } from './outbound-agent.ts';
import { DIRECT } from './proxy-settings.ts';

let serve: RequestListener;
const server = createServer((request, response) => serve(request, response));
const agent = outboundAgent('http:', { keepAlive: true, proxy: DIRECT });
const timers = new Set<() => void>();
const clock = { after: (_: number, run: () => void) => (timers.add(run), () => void timers.delete(run)) };

function send(more: { method?: string; body?: string; idempotent?: boolean } = {}) {
  const url = new URL(`http://127.0.0.1:${String((server.address() as AddressInfo).port)}/`);
  return boundedRequest(url, { agent, clock, timeoutMs: 1000, responseBytesMax: 4, ...more });
}

beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterEach(() => expect(timers.size).toBe(0));
afterAll(() => {
  agent.destroy();
  server.close();
});

it('returns a response up to the size limit', async () => {
  serve = (request, response) => void request.pipe(response.writeHead(418));
  const { status, body } = await send({ method: 'DELETE', body: 'éé' });
  expect([status, body.toString()]).toEqual([418, 'éé']);
  await expect(send({ method: 'PUT', body: '12345' })).rejects.toThrow(ResponseTooLarge);
});

it.each(['', 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\na', 'HTTP/1.0 200 OK\r\n\r\na'])(
  'times out if the server stalls after %j',
  async (start) => {
    const written = new Promise((resolve) => (serve = ({ socket }) => void socket.write(start, resolve)));
    const sent = send();
    await written;
    for (let turn = 0; turn < 3; turn++) await setImmediate();
    for (const fire of timers) fire();
    await expect(sent).rejects.toThrow('timed out');
  },
);

it('repeats only an idempotent request after a pooled connection is reset', async () => {
  const used = new WeakSet();
  serve = ({ socket }, response) => {
    if (used.has(socket)) socket.destroy();
    else response.end();
    used.add(socket);
  };
  await send();
  expect((await send({ idempotent: true })).status).toBe(200);
  await expect(send()).rejects.toMatchObject({ code: 'ECONNRESET' });
});
