import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { silentLog, systemClock } from '@coffer/kernel';
import { EtcdClient } from './etcd-client.ts';

it('names the setting of an etcd that serves no JSON gateway', async () => {
  // As etcd 3.4.23 responds when its configuration file lacks the setting.
  const server = createServer((_, response) => response.writeHead(404).end('404 page not found\n'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const addresses = [`http://127.0.0.1:${String((server.address() as AddressInfo).port)}`];
  const client = new EtcdClient({ addresses, requestMsMax: 10_000 }, systemClock, silentLog);
  try {
    await expect(client.txn({ success: [] })).rejects.toThrow('enable-grpc-gateway: true');
  } finally {
    client.close();
    server.close();
  }
});
