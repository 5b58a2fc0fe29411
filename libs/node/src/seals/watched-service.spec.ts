import { Secret, silentLog } from '@coffer/kernel';
import { ManualClock } from '@coffer/testing';
import { MemoryService, sealOf } from './seals.fixture.ts';
import { WatchedService } from './watched-service.ts';

it('does not wrap the seal key with a key service that decrypts it to something else', async () => {
  const service = new MemoryService();
  const watched = new WatchedService(sealOf('transit', service), { clock: new ManualClock(), log: silentLog });
  const key = new Secret(new Uint8Array(32).fill(1));
  await watched.wrap(key);
  service.decrypt = () => Promise.resolve(new Uint8Array(48));
  await expect(watched.wrap(key)).rejects.toThrow('the decrypted value differs');
});
