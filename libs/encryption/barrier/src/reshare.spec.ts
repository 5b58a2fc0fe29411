import { Secret, systemRandom } from '@coffer/kernel';
import type { InitResult } from './barrier.ts';
import { combine } from './shamir/shamir.ts';
import { WatchedBackend, clusterOf, initializeUnsealed, makeNode, put, read, reshare } from './world.fixture.ts';

const fromHex = (share: string | undefined): Secret<Uint8Array> =>
  new Secret(new Uint8Array(Buffer.from(share ?? '', 'hex')));

type Node = ReturnType<typeof makeNode>;

/** Where shares come from. */
const HERE = '10.0.0.1';

let backend: WatchedBackend;
let node: Node;

beforeEach(() => {
  backend = new WatchedBackend();
  node = makeNode(backend);
});

async function unsealWith({ seal }: Node, { keys }: InitResult, ...which: readonly number[]): Promise<void> {
  for (const index of which) await seal.unseal(fromHex(keys[index]), HERE);
}

const request = (secretShares: number, secretThreshold: number): { secretShares: number; secretThreshold: number } => ({
  secretShares,
  secretThreshold,
});

describe('new shares', () => {
  it('replace the old ones and the root key, in one batch, with the node and its standbys unsealed', async () => {
    const old = await initializeUnsealed(node.seal, request(3, 2));
    const standby = makeNode(backend);
    await unsealWith(standby, old, 0, 1);
    await put(node.barrier, 'logical/a', 'x');
    const rootKeyBefore = Buffer.from(backend.get('core/keyring') ?? new Uint8Array()).toString('hex');
    const before = backend.appliedIndex();
    const fresh = await reshare(node.seal, 4, 3);
    expect(backend.appliedIndex()).toBe(before + 1);
    expect(Buffer.from(backend.get('core/keyring') ?? new Uint8Array()).toString('hex')).not.toBe(rootKeyBefore);
    expect(await node.seal.status()).toMatchObject({ threshold: 3, shares: 4, sealed: false });
    await put(node.barrier, 'logical/a', 'y');
    expect(await read(standby.barrier, 'logical/a')).toBe('y');
    // The standby, once active, lets others in that bring the new key.
    const sealed = node.seal.sealKey()?.encrypt(Buffer.from('challenge')) ?? new Uint8Array();
    expect(Buffer.from(standby.seal.sealKey()?.decrypt(sealed) ?? []).toString()).toBe('challenge');
    await standby.barrier.rotate();
    for (const each of [node, standby]) {
      each.seal.seal();
      await expect(unsealWith(each, old, 0, 1, 2)).rejects.toMatchObject({ code: 'wrong-key' });
      await unsealWith(each, fresh, 3, 1, 0);
      expect(await read(each.barrier, 'logical/a')).toBe('y');
    }
  });

  it('do not count before they are committed, and can be proved before', async () => {
    const old = await initializeUnsealed(node.seal, request(1, 1));
    const prepared = await node.seal.changes.prepareReshare({ shares: 3, threshold: 2, pgpKeys: undefined });
    const [first, second] = prepared.result.keys.map((key) => fromHex(key).reveal());
    const key = new Secret(combine([first ?? new Uint8Array(), second ?? new Uint8Array()]));
    expect(prepared.fits(key)).toBe(true);
    expect(prepared.fits(new Secret(systemRandom.bytes(32)))).toBe(false);
    expect(prepared.fits(new Secret(new Uint8Array(0)))).toBe(false);
    expect(await node.seal.verifyKey(key)).toBe(false);
    node.seal.seal();
    await unsealWith(node, old, 0);
    await prepared.commit();
    expect(await node.seal.verifyKey(key)).toBe(true);
    expect(await node.seal.verifyKey(fromHex(old.keys[0]))).toBe(false);
    const sealed = node.seal.sealKey()?.encrypt(Buffer.from('challenge')) ?? new Uint8Array();
    prepared.discard();
    expect(Buffer.from(node.seal.sealKey()?.decrypt(sealed) ?? []).toString()).toBe('challenge');
  });

  it('never count once they were discarded', async () => {
    const old = await initializeUnsealed(node.seal, request(1, 1));
    const prepared = await node.seal.changes.prepareReshare({ shares: 1, threshold: 1, pgpKeys: undefined });
    const key = fromHex(prepared.result.keys[0]);
    prepared.discard();
    expect(prepared.fits(key)).toBe(false);
    node.seal.seal();
    await expect(unsealWith(node, prepared.result, 0)).rejects.toMatchObject({ code: 'wrong-key' });
    await unsealWith(node, old, 0);
  });

  it('leave the old ones in force when they cannot be written', async () => {
    const old = await initializeUnsealed(node.seal, request(1, 1));
    const standby = makeNode(backend, { ha: { state: () => ({ role: 'standby' }) } });
    await unsealWith(standby, old, 0);
    await expect(reshare(standby.seal, 1, 1)).rejects.toMatchObject({ code: 'not-active' });
    expect(await standby.seal.verifyKey(fromHex(old.keys[0]))).toBe(true);
  });

  it('follow the rules of initialisation', async () => {
    await initializeUnsealed(node.seal, request(1, 1));
    await expect(reshare(node.seal, 2, 3)).rejects.toMatchObject({ code: 'invalid-config' });
    const unusable = node.seal.changes.prepareReshare({ shares: 2, threshold: 2, pgpKeys: ['x'] });
    await expect(unusable).rejects.toMatchObject({ code: 'invalid-config' });
  });
});

describe('a member that was away while the shares were changed', () => {
  const copyTo = (disk: WatchedBackend): Promise<void> =>
    disk.tamper(
      backend
        .keys({ from: '', to: '\u{10ffff}' })
        .map((name) => ({ kind: 'put', key: name, value: backend.get(name) ?? new Uint8Array() })),
    );

  it('takes the new ones once it was told of them, and the old ones at any time', async () => {
    const former = await initializeUnsealed(node.seal, request(1, 1));
    const disk = new WatchedBackend();
    await copyTo(disk);
    const made = await reshare(node.seal, 3, 2);
    const member = makeNode(disk);
    expect(await member.seal.knows(fromHex(former.keys[0]))).toBe(true);
    expect(await member.seal.knows(fromHex(made.keys[0]))).toBe(false);
    await expect(unsealWith(member, made, 0)).rejects.toMatchObject({ code: 'invalid-share' });
    let joins = 0;
    const tell = async (): Promise<void> =>
      member.seal.expectJoin(await clusterOf(node), () => {
        joins++;
        return copyTo(disk);
      });
    await tell();
    await unsealWith(member, former, 0);
    expect([member.barrier.sealed, joins]).toEqual([false, 0]);
    member.seal.seal();
    await tell();
    await unsealWith(member, made, 2);
    expect(await member.seal.status()).toMatchObject({ sealed: true, threshold: 2, shares: 3, progress: 1 });
    await unsealWith(member, made, 0);
    expect([member.barrier.sealed, joins]).toEqual([false, 1]);
  });

  it('believes nobody who cannot prove to have the key', async () => {
    const former = await initializeUnsealed(node.seal, request(2, 2));
    const disk = new WatchedBackend();
    await copyTo(disk);
    const stranger = makeNode(new WatchedBackend());
    const his = await initializeUnsealed(stranger.seal, request(2, 2));
    const member = makeNode(disk);
    let joins = 0;
    const proof = systemRandom.bytes(64);
    member.seal.expectJoin({ ...(await clusterOf(stranger)), proof }, () => Promise.resolve(void joins++));
    await expect(unsealWith(member, his, 0, 1)).rejects.toMatchObject({ code: 'wrong-key' });
    expect(joins).toBe(0);
    await unsealWith(member, former, 0, 1);
    expect(member.barrier.sealed).toBe(false);
  });
});
