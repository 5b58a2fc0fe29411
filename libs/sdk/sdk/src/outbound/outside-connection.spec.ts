import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import type { MountContext } from '../engine.ts';
import { mountScope } from '../mount-scope.ts';
import { MOUNT_CONNECTIONS_MAX, connectOutside, outsideConnectionsWithin } from './outside-connection.ts';

describe('connections of mounts to servers outside', () => {
  const sockets: Socket[] = [];
  let server: Server;

  beforeAll(async () => {
    // It says nothing but what it hears.
    server = createServer((socket) => socket.on('error', () => undefined).pipe(socket)).listen(0, '127.0.0.1');
    await once(server, 'listening');
  });
  afterAll(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });

  function open(mount: MountContext | undefined): Socket {
    const { port } = server.address() as AddressInfo;
    const socket = mountScope.run(mount, () => connectOutside({ host: '127.0.0.1', port }));
    sockets.push(socket);
    return socket;
  }
  const mountOf = (uuid: string, tenant = ''): MountContext =>
    ({ uuid, system: { tenant: () => tenant } }) as MountContext;

  it('of one tenant end none of another, however many mounts it has', () => {
    // The name is never resolved, so that nothing connects.
    const waiting = (mount: MountContext): Socket =>
      mountScope
        .run(mount, () => connectOutside({ host: 'db.test', port: 1, lookup: () => undefined }))
        .on('error', () => undefined);
    const blue = mountOf('blue', 'blue/');
    const own = [waiting(blue), waiting(blue)];
    const others = Array.from({ length: 4 * MOUNT_CONNECTIONS_MAX }, (_, at) => waiting(mountOf(String(at), 'red/')));
    const ended = [own, others].map((some) => some.some(({ destroyed }) => destroyed));
    for (const socket of [...own, ...others]) socket.destroy();
    expect(ended).toEqual([false, true]);
  });

  it('are as many as may be; then the one ends that has heard nothing for longest', async () => {
    const [mount, other] = [mountOf('a'), mountOf('b')];
    const ofCore = open(undefined);
    const ofOther = open(other);
    const [first, second] = [open(mount), open(mount)];
    await once(first, 'connect');
    first.write('hello');
    await once(first, 'data');
    for (let count = 2; count < MOUNT_CONNECTIONS_MAX; count++) open(mount);
    expect(sockets.filter(({ destroyed }) => destroyed)).toEqual([]);
    const ended = once(second, 'error');
    open(mount);
    expect(await ended).toMatchObject([{ message: expect.stringContaining('a mount may have') as string }]);
    expect(sockets.filter(({ destroyed }) => destroyed)).toEqual([second]);
    // One that closes makes room.
    first.destroy();
    await once(first, 'close');
    open(mount);
    expect([ofCore, ofOther].some(({ destroyed }) => destroyed)).toBe(false);
  });

  it('are fewer where there are few descriptors', () => {
    expect([1024, 4096, 1_048_576, Number.POSITIVE_INFINITY].map(outsideConnectionsWithin)).toEqual([
      128, 512, 4000, 4000,
    ]);
  });
});
