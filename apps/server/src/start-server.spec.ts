import { once } from 'node:events';
import { request } from 'node:http';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { ManualClock, SeededRandom, freePort } from '@coffer/testing';
import { devSettings } from './dev/dev-mode.ts';
import { DEV_OPTIONS, InProcessServer } from './in-process-server.fixture.ts';
import type { ServerRuntime } from './settings/runtime.ts';

async function started(runtime?: Partial<ServerRuntime>) {
  const port = await freePort();
  const server = await InProcessServer.start(devSettings({ ...DEV_OPTIONS, port }), runtime);
  const { node } = server;
  await node.initializeForDevelopment('root');
  /** Each on a connection of its own. */
  const ask = (method: string, path: string): ClientRequest =>
    request({
      host: '127.0.0.1',
      port,
      agent: false,
      method,
      path: `/v1/${path}`,
      headers: { 'x-vault-token': 'root' },
    });
  return { server, node, ask };
}

/** @throws NodeJS.ErrnoException `ECONNREFUSED`, … */
async function statusOf(asked: ClientRequest): Promise<number | undefined> {
  const [answer] = (await once(asked, 'response')) as [IncomingMessage];
  answer.resume();
  return answer.statusCode;
}

describe('a server', () => {
  it('answers once it is started, and ends by sealing its node', async () => {
    const { server, node, ask } = await started();
    expect(await statusOf(ask('GET', 'sys/health').end())).toBe(200);
    await server.close();
    await expect(statusOf(ask('GET', 'sys/health').end())).rejects.toMatchObject({ code: 'ECONNREFUSED' });
    expect(await node.sealStatus()).toMatchObject({ sealed: true });
  });

  it('answers a request that has begun before it was told to end', async () => {
    const { server, ask } = await started();
    const begun = ask('PUT', 'cubbyhole/note');
    await new Promise((resolve) => begun.write('{"text":', resolve));
    // The head of the first has arrived when a later one is answered.
    await statusOf(ask('GET', 'sys/health').end());
    const closed = server.close();
    const refused = async (): Promise<boolean> => {
      const status = statusOf(ask('GET', 'sys/health').end());
      return status.then(
        () => false,
        () => true,
      );
    };
    while (!(await refused()));
    begun.end('"late"}');
    expect(await statusOf(begun)).toBe(204);
    await closed;
  });

  it('takes its time and its random bytes from its runtime', async () => {
    const tokens = [];
    for (const seed of [1, 1, 2]) {
      const clock = new ManualClock();
      const { server, ask } = await started({ clock, random: new SeededRandom(seed) });
      const [created] = (await once(ask('POST', 'auth/token/create').end('{"ttl":"1h"}'), 'response')) as [
        IncomingMessage,
      ];
      const token = ((await json(created)) as { auth: { client_token: string } }).auth.client_token;
      const lookUp = () => statusOf(ask('GET', 'auth/token/lookup-self').setHeader('x-vault-token', token).end());
      await clock.leap(3_599_000);
      expect(await lookUp()).toBe(200);
      await clock.leap(2000);
      expect(await lookUp()).toBe(403);
      await server.close();
      tokens.push(token);
    }
    expect(tokens[1]).toBe(tokens[0]);
    expect(tokens[2]).not.toBe(tokens[0]);
  });
});
