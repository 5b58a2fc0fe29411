import { silentLog, systemClock } from '@coffer/kernel';
import { consulLock, consulStore } from '@coffer/storage-remote';
import type { ConsulSettings, RemoteBackend } from '@coffer/storage-remote';
import { consulProgram, runConsul } from '../../databases/index.ts';
import type { RunningConsul } from '../../databases/index.ts';
import { describeBackend } from './describe-backend.ts';
import { activeRemoteNode, openRemoteNode } from './remote-node.fixture.ts';

let server: RunningConsul;
let stores = 0;

function openNode(path: string): Promise<RemoteBackend> {
  const settings: ConsulSettings = { url: server.url, path, requestMsMax: 30_000 };
  return openRemoteNode(consulStore(settings, systemClock, silentLog), consulLock(settings, systemClock, silentLog));
}

if (consulProgram()) {
  beforeAll(async () => {
    server = await runConsul();
  });

  afterAll(() => server.program.remove());

  describeBackend(
    'Consul',
    () => {
      const path = `store-${String(++stores)}/`;
      return activeRemoteNode(() => openNode(path));
    },
    { valueBytes: 360_000, valueBytesRefused: 512 * 1024, keysRefused: 400 },
  );

  it('begins no cluster beside the data of Vault', async () => {
    await fetch(`${server.url}/v1/kv/theirs/core/keyring`, { method: 'PUT', body: 'sealed' });
    const store = consulStore({ url: server.url, path: 'theirs/', requestMsMax: 30_000 }, systemClock, silentLog);
    await expect(store.open().finally(() => store.close())).rejects.toThrow('consul holds data of Vault there');
  });
} else
  it('is not there, which the run of one says', () =>
    expect(runConsul()).rejects.toThrow('there is no Consul here: COFFER_CONSUL can name one'));
