import * as barrierKeys from '@coffer/barrier';
import { AesGcmBarrier, DERIVATION_KEY, KEYRING_KEY, isBarrierKey } from '@coffer/barrier';
import { Secret, silentLog, systemClock, systemRandom } from '@coffer/kernel';
import { isSiteLocal } from '@coffer/replication';
import { InmemBackend, alwaysActive } from '@coffer/storage';
import type { AppliedListener, WriteOp } from '@coffer/storage';
import { AUTOPILOT_RECORD } from '../cluster/autopilot-settings.ts';
import { TLS_RECORD } from '../cluster/cluster-tls.ts';

const ha = alwaysActive({ nodeId: 'n', apiAddress: '', clusterAddress: '' }, 0);
const { epoch } = ha.state() as { readonly epoch: number };

/** Tells of a batch as of a restore. */
class ReplacedBackend extends InmemBackend {
  replaces = false;

  override subscribe(listener: AppliedListener): () => void {
    return super.subscribe((batch) => listener(this.replaces ? { ...batch, keys: [], everything: true } : batch));
  }
}

async function site() {
  const backend = new ReplacedBackend();
  const means = { clock: systemClock, random: systemRandom, log: silentLog };
  const barrier = new AesGcmBarrier({ ...means, backend, ha, cacheBytesMax: 1 << 20 });
  const rootKey = new Secret(systemRandom.bytes(32));
  await barrier.initialize(rootKey);
  await barrier.unseal(rootKey);
  return { backend, barrier, rootKey };
}

async function linked() {
  const [primary, secondary] = [await site(), await site()];
  const copy = async (key: string, more: readonly WriteOp[] = []): Promise<void> => {
    const value = (await primary.backend.get(key)) ?? new Uint8Array();
    await secondary.backend.write({ epoch, ops: [{ kind: 'put', key, value }, ...more] });
  };
  secondary.backend.replaces = true;
  await copy(DERIVATION_KEY, secondary.barrier.opsUnderKeyring(primary.barrier.exportKeyring(), new Map()));
  secondary.backend.replaces = false;
  return { primary, secondary, copy };
}

describe('the keys of a secondary', () => {
  it("derive what the primary's do, without a restart", async () => {
    const { primary, secondary } = await linked();
    expect(secondary.barrier.derive('tokens', 32).reveal()).toEqual(primary.barrier.derive('tokens', 32).reveal());
  });

  it("follow a rotation, and open with the secondary's root key alone", async () => {
    const { primary, secondary, copy } = await linked();
    await primary.barrier.rotate();
    await primary.barrier.write({ epoch, ops: [{ kind: 'put', key: 'a', value: Buffer.from('value') }] });
    expect(await secondary.barrier.adoptKeyring(primary.barrier.exportKeyring())).toBe(true);
    await copy('a');
    secondary.barrier.seal();
    await expect(secondary.barrier.unseal(primary.rootKey)).rejects.toMatchObject({ code: 'wrong-key' });
    await secondary.barrier.unseal(secondary.rootKey);
    expect(String(await secondary.barrier.get('a'))).toBe('value');
  });

  it('are not replaced by a keyring that has another key for one of their terms', async () => {
    const { primary, secondary } = await linked();
    await Promise.all([primary.barrier.rotate(), secondary.barrier.rotate()]);
    const before = await secondary.backend.get(KEYRING_KEY);
    expect(await secondary.barrier.adoptKeyring(primary.barrier.exportKeyring())).toBe(false);
    expect(await secondary.backend.get(KEYRING_KEY)).toBe(before);
  });
});

it("copies no record of the barrier but the derivation key, and none of the cluster's own", () => {
  const names: readonly unknown[] = Object.values(barrierKeys);
  const own = names.filter((key): key is string => typeof key === 'string' && isBarrierKey(key));
  expect([...own, TLS_RECORD, AUTOPILOT_RECORD].filter((key) => !isSiteLocal(key))).toEqual([DERIVATION_KEY]);
});
