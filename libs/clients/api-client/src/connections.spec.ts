import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ApiClient } from './client.ts';

describe('the connections of a client', () => {
  it.each([
    [{}, 4],
    [{ connectionsMax: 2 }, 2],
    [{ disableKeepAlive: true }, 8],
    [{ disableKeepAlive: true, connectionsMax: 2 }, 8],
  ])('with %j are %d for two rounds of four requests', async (settings, expected) => {
    let connections = 0;
    const server = createServer((_request, response) => response.end('{}')).on('connection', () => connections++);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const address = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    const client = new ApiClient({ address, skipVerify: false, timeoutMs: 0, retriesMax: 0, ...settings });
    const round = (): Promise<unknown> =>
      Promise.all([1, 2, 3, 4].map(() => client.send({ method: 'GET', path: 'a' })));
    await round();
    await round();
    server.close().closeAllConnections();
    expect(connections).toBe(expected);
  });
});
