import type { Operation } from '@coffer/sdk';
import { InmemBackend } from '@coffer/storage';
import { ManualClock } from '@coffer/testing';
import { wholeNode } from './whole-node.fixture.ts';
import type { Data } from './whole-node.fixture.ts';

const clock = new ManualClock();
const { node, handle, rootToken, close } = await wholeNode(new InmemBackend(), 1 << 20, clock);
afterAll(close);

async function request(token: string, operation: Operation, path: string, data: Data = {}) {
  const { status, body } = await handle(await node.namespaces.resolve('', path), token, operation, data);
  return { status, json: (typeof body === 'string' ? JSON.parse(body) : {}) as Data };
}

const createToken = async (policies: readonly string[], namespace = ''): Promise<string> => {
  const { json } = await request(rootToken, 'update', `${namespace}auth/token/create`, { policies, ttl: '1h' });
  return (json.auth as { client_token: string }).client_token;
};

describe('sys/metrics?format=history', () => {
  it('needs the same capability as the other formats', async () => {
    const policy = 'path "sys/metrics" { capabilities = ["read"] }';
    await request(rootToken, 'update', 'sys/policies/acl/metrics', { policy });
    const read = (token: string) => request(token, 'read', 'sys/metrics', { format: 'history' });
    expect(await read(await createToken(['metrics']))).toMatchObject({ status: 200, json: { node_id: 'inmem' } });
    expect(await read(await createToken(['default']))).toMatchObject({ status: 403 });
    expect(await read('')).toMatchObject({ status: 403 });
  });

  it('counts the leases of all namespaces without being read', async () => {
    await request(rootToken, 'update', 'sys/namespaces/tenant');
    await createToken(['default'], 'tenant/');
    const { history } = node.introspection;
    for (let seconds = 0; seconds < 120; seconds++) {
      await clock.advance(1000);
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(history.samples()[1]).toMatchObject({ durationMs: 60_000, leases: 3 });
  });
});

it('counts encryptions for the alert on nonce limits, with the age of each key version', async () => {
  const write = async (path: string, data: Data = {}) => {
    const { status, json } = await request(rootToken, 'update', path, data);
    expect(status).toBeLessThan(300);
    return json.data as Data;
  };
  await write('sys/mounts/transit', { type: 'transit' });
  await write('transit/keys/busy');
  await clock.advance(5000);
  await write('transit/keys/busy/rotate');
  await write('transit/encrypt/busy', { batch_input: Array.from({ length: 4093 }, () => ({ plaintext: '' })) });
  await write('transit/encrypt/quiet', { plaintext: '' });
  await write('transit/rewrap/busy', await write('transit/encrypt/busy', { plaintext: '' }));
  await write('transit/datakey/wrapped/busy');
  await write('auth/token/create', { type: 'batch', policies: ['default'] });
  const { body } = await handle(await node.namespaces.resolve('', 'sys/metrics'), rootToken, 'read', {
    format: 'prometheus',
  });
  const series = [...String(body).matchAll(/^vault_encryption_key_(\w+)\{.*path="([^"]+)".* (\S+)$/gm)];
  const now = Math.floor(clock.nowMs() / 1000);
  expect(series.map(([, name, path, value]) => [name, path, Number(value)]).sort()).toEqual([
    ['creation_time_epoch', 'sys/rotate/batch-token-key', now],
    ['creation_time_epoch', 'transit/keys/busy', now],
    ['encryptions', 'sys/rotate/batch-token-key', 1],
    ['encryptions', 'transit/keys/busy', 4096],
  ]);
});
