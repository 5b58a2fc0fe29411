import { SerialQueue } from '@coffer/kernel';
import { InmemBackend, OptimisticTransactor } from '@coffer/storage';
import type { ParsingBackend, Transaction } from '@coffer/storage';
import { JudgedTransactor, JudgedTurns, Permit, withPermit } from './permit.ts';

class Store extends InmemBackend implements ParsingBackend {
  getParsed<T>(key: string, parse: (bytes: Uint8Array) => T): T | undefined {
    const bytes = this.get(key);
    return bytes === undefined ? undefined : parse(bytes);
  }
}

const REVOKED = 'permission denied';

function world() {
  const store = new Store();
  const plain = new OptimisticTransactor(store, { state: () => ({ role: 'active', epoch: 1, sinceMs: 0 }) });
  const transactor = new JudgedTransactor(plain);
  const permit = new Permit(plain, (tx) => tx.get('revoked') === undefined);
  const put = (key: string) => (tx: Transaction) => tx.put(key, new Uint8Array(1));
  const revoke = () => plain.run(put('revoked'));
  return { store, transactor, permit, put, revoke };
}

describe('what a request writes beside its own transaction', () => {
  it('is not written once the token is revoked, however long it waited for its turn', async () => {
    const { store, transactor, permit, put, revoke } = world();
    const turns = new SerialQueue();
    const before = turns.take(revoke);
    const written = withPermit(permit, () => turns.take(() => transactor.run(put('mount'))));
    await before;
    await expect(written).rejects.toThrow(REVOKED);
    expect(store.get('mount')).toBeUndefined();
  });

  it('is finished once it has begun, also where it ends the very token', async () => {
    const { store, transactor, permit, put } = world();
    await withPermit(permit, async () => {
      await transactor.run(put('revoked'));
      await transactor.run(put('children'));
    });
    expect(store.get('children')).toBeDefined();
  });

  it('is judged by nobody after the request, and reads are not', async () => {
    const { transactor, permit, put, revoke } = world();
    await revoke();
    await withPermit(permit, async () => {
      await transactor.run((tx) => tx.get('mount'));
      await expect(transactor.run(put('mount'))).rejects.toThrow(REVOKED);
      permit.use();
      await transactor.run(put('mount'));
    });
    await transactor.run(put('mount'));
  });
});

describe('JudgedTurns', () => {
  it('does nothing for a token that was revoked while it waited', async () => {
    const { permit, revoke } = world();
    const turns = new JudgedTurns();
    const done: string[] = [];
    const work = (name: string) => () => Promise.resolve(void done.push(name));
    const before = turns.take(revoke);
    const rotated = withPermit(permit, () => turns.take(work('rotated')));
    await before;
    await expect(rotated).rejects.toThrow(REVOKED);
    await turns.take(work('by itself'));
    expect(done).toEqual(['by itself']);
  });
});
