import { setImmediate as nextTurn } from 'node:timers/promises';
import { silentLog } from '@coffer/kernel';
import { ManualClock, TestStore } from '@coffer/testing';
import { UsageLedger } from './usage-ledger.ts';

const PREFIX = 'ns/tenant/';
const OWNER = { id: 'tenant', prefixes: [PREFIX] };

async function world() {
  const store = new TestStore();
  const clock = new ManualClock();
  const faults = { reads: 0 };
  /** The size is stale by the time it arrives. */
  const sizeOf = async (key: string) => {
    if (faults.reads-- > 0) throw new Error('the disk failed');
    const size = store.get(key)?.length;
    await nextTurn();
    return size;
  };
  const barrier = { get: store.get.bind(store), keys: store.keys.bind(store), sizeOf };
  const ledger = new UsageLedger({ barrier, clock, log: silentLog, builtIn: [] });
  store.subscribe((batch) => ledger.applied(batch));
  const transactor = store.transactor();
  transactor.guard(async (tx) => {
    const changes = await Promise.all(tx.ops().map((op) => ledger.measure(tx, op, OWNER.id)));
    return { check: () => undefined, committing: (written) => ledger.committing(changes, written) };
  });
  /** A size of 0 deletes. */
  const write = (name: number, size: number) =>
    transactor.run((tx) =>
      size ? tx.put(PREFIX + String(name), new Uint8Array(size)) : tx.delete(PREFIX + String(name)),
    );
  for (let name = 0; name < 600; name += 2) await write(name, 10);
  const stored = () =>
    store
      .keys({ from: PREFIX, to: `${PREFIX}~` })
      .reduce((sum, key) => sum + key.length + (store.get(key)?.length ?? 0), 0);
  const counted = async () => {
    const account = ledger.open(OWNER);
    await account.whenKnown(clock, 1);
    return account.usage.storage_bytes;
  };
  return { store, clock, faults, ledger, write, stored, counted };
}

describe('the usage ledger', () => {
  it('is exact after a scan during which commits succeed and fail', async () => {
    const { store, ledger, write, stored } = await world();
    const account = ledger.open(OWNER);
    let step = 0;
    for (; !account.isKnown && step < 2000; step++) {
      store.writesLeft = 3;
      await Promise.allSettled([7, 7, 13, 31].map((factor, at) => write((step * factor) % 600, (step + at) % 5)));
      expect(account.usage.storage_bytes).toBeLessThanOrEqual(stored());
      await nextTurn();
    }
    expect(step).toBeGreaterThan(100);
    expect(account.usage.storage_bytes).toBe(stored());
  });

  it('counts again after a write that it has not measured, and after a restore', async () => {
    const { store, ledger, stored, counted } = await world();
    await counted();
    await store.write({ epoch: 1, ops: [{ kind: 'delete', key: `${PREFIX}0` }] });
    expect(await counted()).toBe(stored());
    ledger.applied({ index: 1, keys: [], everything: true });
    expect(ledger.get(OWNER.id)).toBeUndefined();
  });

  it('stays unknown while a scan fails, and counts nothing twice when it resumes', async () => {
    const { clock, faults, ledger, stored, counted } = await world();
    const account = ledger.open(OWNER);
    while (account.usage.storage_bytes === 0) await nextTurn();
    faults.reads = 1;
    while (faults.reads > 0) await nextTurn();
    expect(account.isKnown).toBe(false);
    await clock.advance(30_000);
    expect(await counted()).toBe(stored());
  });
});
