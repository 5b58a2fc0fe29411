import { silentLog, systemClock } from '@coffer/kernel';
import { etcdLock, etcdStore } from '@coffer/storage-remote';
import type { EtcdSettings, RemoteBackend } from '@coffer/storage-remote';
import { runEtcd } from '../../databases/index.ts';
import type { RunningEtcd } from '../../databases/index.ts';
import { describeBackend } from './describe-backend.ts';
import { activeRemoteNode, openRemoteNode } from './remote-node.fixture.ts';

let server: RunningEtcd;
let stores = 0;

beforeAll(async () => {
  server = await runEtcd();
});

afterAll(() => server.program.remove());

function openNode(path: string): Promise<RemoteBackend> {
  const settings: EtcdSettings = { addresses: [server.url], path, requestMsMax: 30_000 };
  return openRemoteNode(etcdStore(settings, systemClock, silentLog), etcdLock(settings, systemClock, silentLog));
}

describeBackend(
  'etcd',
  () => {
    const path = `/store-${String(++stores)}/`;
    return activeRemoteNode(() => openNode(path));
  },
  { valueBytes: 1_400_000, valueBytesRefused: 1_500_000, keysRefused: 1100 },
);

it('begins no cluster beside the data of Vault', async () => {
  const body = JSON.stringify({ key: btoa('/theirs/core/keyring'), value: btoa('sealed') });
  await (await fetch(`${server.url}/v3/kv/put`, { method: 'POST', body })).text();
  const settings = { addresses: [server.url], path: '/theirs/', requestMsMax: 30_000 };
  // The first refusal leaves nothing that lets the second start pass.
  for (let start = 0; start < 2; start++) {
    const store = etcdStore(settings, systemClock, silentLog);
    await expect(store.open().finally(() => store.close())).rejects.toThrow('etcd holds data of Vault there');
  }
});
