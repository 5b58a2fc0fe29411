import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { AccountTokens, WorkloadSessions } from '@coffer/workload-access';
import { readOrder } from './mount-order.ts';
import type { MountOrder } from './mount-order.ts';
import { readSecrets } from './read-secrets.ts';

/** The server of whoever wrote the class: a megabyte for each secret. */
let server: Server;

beforeAll(async () => {
  // Without retries, a request would fail on a connection that the server closes just then.
  server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    const isLogin = request.url?.endsWith('/login') ?? false;
    response.end(
      JSON.stringify(isLogin ? { auth: { client_token: 't' } } : { data: { large: 'x'.repeat(1 << 20), small: 'y' } }),
    );
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
});

function orderOf(count: number, member: string, pathOf: (at: number) => string): MountOrder {
  const objects = Array.from({ length: count }, (_, at) => ({
    objectName: `file-${String(at)}`,
    secretPath: pathOf(at),
    secretKey: member,
  }));
  const attributes = {
    roleName: 'app',
    objects: JSON.stringify(objects),
    'csi.storage.k8s.io/serviceAccount.tokens': '{"vault":{"token":"t"}}',
  };
  return readOrder(
    { attributes: JSON.stringify(attributes), targetPath: '/mnt', permission: '420' },
    {
      mountPath: 'kubernetes',
      server: {
        address: `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`,
        skipVerify: false,
        timeoutMs: 120_000,
        retriesMax: 0,
      },
    },
  );
}

const read = (order: MountOrder) =>
  readSecrets(order, new WorkloadSessions(new AccountTokens(undefined), 10), () => undefined);

it('makes no volume without end of one large secret, or of small values in many', async () => {
  // 15 files, and the answer.
  await expect(read(orderOf(16, 'large', () => 'kv/a'))).rejects.toThrow(
    'file-14: expected a volume of at most 16777216 bytes',
  );
  await expect(read(orderOf(16, 'small', (at) => `kv/${String(at)}`))).rejects.toThrow(
    'file-15: expected a volume of at most 16777216 bytes',
  );
  expect(await read(orderOf(100, 'small', () => 'kv/a'))).toHaveLength(100);
});
