import { once } from 'node:events';
import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { silentLog, sleep, systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { EtcdClient } from './etcd-client.ts';
import { etcdLock, etcdStore } from './open-etcd.ts';

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
}

it('names the setting of an etcd that serves no JSON gateway', async () => {
  // As etcd 3.4.23 responds when its configuration file lacks the setting.
  const server = createServer((_, response) => response.writeHead(404).end('404 page not found\n'));
  const addresses = [await listen(server)];
  const client = new EtcdClient({ addresses, requestMsMax: 10_000 }, systemClock, silentLog);
  try {
    await expect(client.txn({ success: [] })).rejects.toThrow('enable-grpc-gateway: true');
  } finally {
    client.close();
    server.close();
  }
});

it.each([
  ['store', etcdStore],
  ['lock', etcdLock],
])('opens the %s although the first member takes the request and does not respond', async (_, create) => {
  const broken = createServer((request) => request.socket.destroy());
  const healthy = createServer((_request, response) => response.end('{"succeeded":true}'));
  const addresses = [await listen(broken), await listen(healthy)];
  const opened = create({ addresses, path: '/coffer/', requestMsMax: 10_000 }, systemClock, silentLog);
  try {
    await expect(opened.open()).resolves.toBeUndefined();
  } finally {
    await opened.close();
    broken.close();
    healthy.close();
  }
});

describe('a login, which costs etcd a password hash', () => {
  const USER = { username: 'nodes', password: 'right', path: '/coffer/', requestMsMax: 5000 };
  const timers = new Set<{ readonly ms: number; readonly run: () => void }>();
  const clock: Clock = {
    ...systemClock,
    after(ms, run) {
      const timer = { ms, run };
      timers.add(timer);
      return () => void timers.delete(timer);
    },
  };
  /** Runs the timers that are no longer than `ms`. */
  function pass(ms: number): void {
    for (const timer of [...timers]) if (timer.ms <= ms && timers.delete(timer)) timer.run();
  }
  afterEach(() => timers.clear());

  it.each([
    ['store', etcdStore],
    ['lock', etcdLock],
  ])('may take longer than other requests of the %s', async (_, create) => {
    let logins = 0;
    const server = createServer(({ url }, response) => {
      if (url === '/v3/auth/authenticate') {
        logins++;
        pass(3000);
      }
      response.end('{"token":"t","succeeded":true}');
    });
    const address = await listen(server);
    const opened = create({ ...USER, addresses: [address, address] }, clock, silentLog);
    try {
      await expect(opened.open()).resolves.toBeUndefined();
      expect(logins).toBe(1);
    } finally {
      await opened.close();
      server.close();
    }
  });

  it('is repeated only after a pause if etcd has timed out', async () => {
    const events: string[] = [];
    const server = createServer((_, response) => {
      events.push('login');
      response.writeHead(503).end('{"code":14,"message":"etcdserver: request timed out"}');
    });
    const client = new EtcdClient({ ...USER, addresses: [await listen(server)] }, clock, silentLog);
    try {
      await expect(client.txn({ success: [] })).rejects.toThrow('timed out');
      const second = expect(client.txn({ success: [] })).rejects.toThrow('timed out');
      await Promise.race([second, sleep(systemClock, 50)]);
      events.push('pause');
      pass(1000);
      await second;
      expect(events).toEqual(['login', 'pause', 'login']);
    } finally {
      client.close();
      server.close();
    }
  });
});
