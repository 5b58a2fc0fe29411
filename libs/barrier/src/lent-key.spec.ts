import { Secret, assert, systemRandom } from '@coffer/kernel';
import { OptimisticTransactor } from '@coffer/storage';
import type { BarrierDeps } from './aes-gcm-barrier.ts';
import { openEnvelope, sealEnvelope } from './envelope.ts';
import { ACTIVE, WatchedBackend, bytes, makeNode, put, read, text } from './world.fixture.ts';

const KEY = 'logical/m/a';
const WRAP = { include: () => undefined, covers: () => true, wrap: () => bytes(''), unwrap: () => bytes('') };

async function unsealed(options: Partial<BarrierDeps> = {}) {
  const { barrier } = makeNode(new WatchedBackend(), options);
  await barrier.initialize(new Secret(new Uint8Array(32)));
  await barrier.unseal(new Secret(new Uint8Array(32)));
  return barrier;
}

async function lent() {
  const barrier = await unsealed();
  const key = barrier.lendKey('logical/m/');
  assert(key !== undefined, 'the key is lent');
  const envelope = sealEnvelope(key.term, key.cipherKey, KEY, bytes('new'), systemRandom);
  const transactor = new OptimisticTransactor(barrier, { state: () => ACTIVE });
  return { barrier, key, envelope, transactor, write: () => transactor.run((tx) => tx.putSealed(KEY, envelope)) };
}

describe('a key that is lent', () => {
  it('opens what is stored, and seals what readers get in clear', async () => {
    const { barrier, key, write } = await lent();
    await put(barrier, KEY, 'old');
    expect(await read(barrier, KEY)).toBe('old');
    expect(text(openEnvelope(key.cipherKey, KEY, (await barrier.envelopeOf(KEY)) ?? bytes('')))).toBe('old');
    await write();
    expect(await read(barrier, KEY)).toBe('new');
  });

  it('seals nothing behind a rotation, or where the seal wraps by now', async () => {
    const [rotated, wrapped] = [await lent(), await lent()];
    await rotated.barrier.rotate();
    wrapped.barrier.wrapWith(WRAP);
    for (const { write } of [rotated, wrapped]) await expect(write()).rejects.toMatchObject({ code: 'conflict' });
  });

  it('is not there where the seal wraps, for a database, or while sealed', async () => {
    const barrier = await unsealed();
    barrier.wrapWith(WRAP);
    expect(barrier.lendKey('logical/m/')).toBeUndefined();
    expect((await unsealed({ othersWrite: true })).lendKey('logical/m/')).toBeUndefined();
    barrier.seal();
    expect(() => barrier.lendKey('logical/m/')).toThrow('sealed');
  });

  it('leaves no way to store plaintext for an envelope, or to read an envelope for plaintext', async () => {
    const { transactor, envelope } = await lent();
    await transactor.run((tx) => {
      tx.putSealed(KEY, envelope);
      expect(() => tx.put(KEY, bytes('plain'))).toThrow('sealed');
      expect(() => tx.get(KEY)).toThrow('sealed');
    });
  });
});
