import { Secret } from '@coffer/kernel';
import { WRAP_KEYS_KEY } from './barrier-keys.ts';
import type { InitResult } from './barrier.ts';
import { isWrappedEnvelope } from './envelope.ts';
import { FakeGuard } from './fake-guard.fixture.ts';
import type { Reguard } from './seal-wrap.ts';
import { WatchedBackend, initializeUnsealed, makeNode, put, read } from './world.fixture.ts';

type Node = ReturnType<typeof makeNode>;

const MOUNT = 'logical/wrapped/';
const KEY = `${MOUNT}a`;

let backend: WatchedBackend;
let guard: FakeGuard;
let node: Node;
let founded: InitResult;

const isWrapped = (key = KEY): boolean => isWrappedEnvelope(backend.get(key) ?? new Uint8Array(5));

/** Guards what nothing guards. */
const unguarded: Reguard = async (key, wrapped) => (wrapped.length > 0 ? undefined : guard.wrap(key));

function started(wrapsNothing = false): Node {
  const made = makeNode(backend, {}, guard, wrapsNothing);
  made.barrier.wrapBelow(MOUNT);
  return made;
}

async function unsealItself(made: Node): Promise<Node> {
  await made.seal.unsealWith(await guard.unwrap((await made.seal.config())?.wrapped ?? []));
  return made;
}

async function unsealedByShares(made: Node): Promise<Node> {
  for (const share of founded.keys) await made.seal.unseal(new Secret(Buffer.from(share, 'hex')), '10.0.0.1', true);
  return made;
}

beforeEach(async () => {
  backend = new WatchedBackend();
  guard = new FakeGuard();
  node = started();
  founded = await initializeUnsealed(node.seal, { secretShares: 1, secretThreshold: 1 });
});

describe('values that the seal wraps', () => {
  it('are those below the chosen prefixes, and read as others are', async () => {
    await put(node.barrier, KEY, 'x');
    await put(node.barrier, 'logical/other/a', 'y');
    expect([isWrapped(), isWrapped('logical/other/a')]).toEqual([true, false]);
    const again = await unsealItself(started());
    expect([KEY, 'logical/other/a', 'absent'].map((key) => again.barrier.sizeOf(key))).toEqual([1, 1, undefined]);
    expect([await read(again.barrier, KEY), await read(again.barrier, 'logical/other/a')]).toEqual(['x', 'y']);
  });

  it('are read by nobody without the key service, whatever keys of the barrier he has', async () => {
    await put(node.barrier, KEY, 'x');
    await put(node.barrier, 'logical/other/a', 'y');
    const again = started();
    const sealKey = await guard.unwrap((await again.seal.config())?.wrapped ?? []);
    guard.away = true;
    await again.seal.unsealWith(sealKey);
    expect(await read(again.barrier, 'logical/other/a')).toBe('y');
    await expect(read(again.barrier, KEY)).rejects.toMatchObject({ code: 'unopened' });
    await expect(put(again.barrier, KEY, 'z')).rejects.toMatchObject({ code: 'unopened' });
    guard.away = false;
    expect(await read(again.barrier, KEY)).toBe('x');
  });

  it('are read and written while a service is away that was there', async () => {
    await put(node.barrier, KEY, 'x');
    const again = await unsealItself(started());
    guard.away = true;
    expect(await read(again.barrier, KEY)).toBe('x');
    await put(again.barrier, KEY, 'y');
    expect([await read(again.barrier, KEY), isWrapped()]).toEqual(['y', true]);
  });

  it('stay as they are until they are written again', async () => {
    const plain = await unsealItself(started(true));
    await put(plain.barrier, KEY, 'x');
    expect(isWrapped()).toBe(false);
    const wrapping = await unsealItself(started());
    expect([await read(wrapping.barrier, KEY), isWrapped()]).toEqual(['x', false]);
    await put(wrapping.barrier, KEY, 'y');
    expect(isWrapped()).toBe(true);
    const unwrapping = await unsealItself(started(true));
    expect(await read(unwrapping.barrier, KEY)).toBe('y');
    await put(unwrapping.barrier, KEY, 'z');
    expect(isWrapped()).toBe(false);
  });

  it('are not taken for others, nor others for them', async () => {
    await put(node.barrier, KEY, 'x');
    await put(node.barrier, 'logical/other/a', 'y');
    for (const key of [KEY, 'logical/other/a']) {
      const changed = new Uint8Array(backend.get(key) ?? []);
      changed[4] = changed[4] === 2 ? 3 : 2;
      await backend.tamper([{ kind: 'put', key, value: changed }]);
      await expect(read(node.barrier, key)).rejects.toMatchObject({ code: 'corrupt' });
    }
  });
});

describe('the keys of wrapped values', () => {
  it('are kept by a migration to key shares, and are others after one back', async () => {
    await put(node.barrier, KEY, 'x');
    guard.type = undefined;
    const shared = await unsealedByShares(started());
    await shared.seal.migrate();
    expect(await read(shared.barrier, KEY)).toBe('x');
    await put(shared.barrier, `${MOUNT}b`, 'y');
    expect(isWrapped(`${MOUNT}b`)).toBe(false);

    guard.away = true;
    const alone = await unsealedByShares(started());
    expect(await read(alone.barrier, KEY)).toBe('x');

    guard.away = false;
    guard.type = 'safe';
    const back = await unsealedByShares(started());
    await back.seal.migrate();
    await put(back.barrier, `${MOUNT}b`, 'z');
    expect(isWrapped(`${MOUNT}b`)).toBe(true);
    expect(back.seal.wrap.guards.map(({ length }) => length)).toEqual([1, 1]);
    const again = await unsealItself(started());
    expect([await read(again.barrier, KEY), await read(again.barrier, `${MOUNT}b`)]).toEqual(['x', 'z']);
  });

  it('are made for a cluster of before as soon as it is looked after', async () => {
    await backend.tamper([{ kind: 'delete', key: WRAP_KEYS_KEY }]);
    const [active, standby] = [await unsealItself(started()), await unsealItself(started())];
    await put(active.barrier, KEY, 'x');
    expect(isWrapped()).toBe(false);
    await active.seal.changes.rewrap(unguarded);
    await put(active.barrier, KEY, 'y');
    expect(isWrapped()).toBe(true);
    expect(await read(standby.barrier, KEY)).toBe('y');
  });

  it('are stored again where somebody deletes them while a node holds them', async () => {
    await put(node.barrier, KEY, 'x');
    await backend.tamper([{ kind: 'delete', key: WRAP_KEYS_KEY }]);
    await node.seal.changes.rewrap(unguarded);
    const again = await unsealItself(started());
    expect(await read(again.barrier, KEY)).toBe('x');
  });

  it('are stored again where somebody wrote nonsense over them', async () => {
    const others = makeNode(backend, { othersWrite: true }, guard);
    others.barrier.wrapBelow(MOUNT);
    await unsealItself(others);
    await put(others.barrier, KEY, 'x');
    await backend.tamper([{ kind: 'put', key: WRAP_KEYS_KEY, value: new Uint8Array(64) }]);
    await others.seal.changes.rewrap(unguarded);
    const again = await unsealItself(started());
    expect(await read(again.barrier, KEY)).toBe('x');
  });

  it('are not written over by the next active node, which has not heard of them', async () => {
    await backend.tamper([{ kind: 'delete', key: WRAP_KEYS_KEY }]);
    const [active, next] = [await unsealItself(started()), await unsealItself(started())];
    backend.turns = (key) => (key === WRAP_KEYS_KEY ? 20 : undefined);
    await active.seal.changes.rewrap(unguarded);
    backend.turns = () => undefined;
    const stored = backend.get(WRAP_KEYS_KEY);
    await next.seal.changes.rewrap(unguarded);
    expect(backend.get(WRAP_KEYS_KEY)).toEqual(stored);
  });

  it('are those of the state: after a restore nothing is written that only this node reads', async () => {
    await put(node.barrier, KEY, 'x');
    await backend.replace([{ kind: 'delete', key: WRAP_KEYS_KEY }]);
    await put(node.barrier, KEY, 'y');
    const again = await unsealItself(started());
    expect(await read(again.barrier, KEY)).toBe('y');
  });
});

describe('a rewrap', () => {
  it('does not overwrite seal wrap keys that were stored while it waited for the key service', async () => {
    const other = await unsealItself(started());
    let calls = 0;
    const rewrap = node.seal.changes.rewrap(async (key) => {
      // The first call is for the seal key.
      if (++calls === 2) await other.seal.changes.rewrap((otherKey) => guard.wrap(otherKey));
      return guard.wrap(key);
    });
    await expect(rewrap).rejects.toThrow('the seal wrap keys changed during the operation');
  });
});
