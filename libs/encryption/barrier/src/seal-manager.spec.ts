import { Secret, systemRandom } from '@coffer/kernel';
import { generateKey, readMessage, decrypt } from 'openpgp';
import { BarrierError } from './barrier.ts';
import type { InitResult, SealKey } from './barrier.ts';
import { combine } from './shamir/shamir.ts';
import {
  WatchedBackend,
  clusterOf,
  initialize,
  initializeUnsealed,
  makeNode,
  put,
  read,
  reshare,
} from './world.fixture.ts';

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

describe('initialisation', () => {
  it('makes shares of which enough unseal, and leaves the node sealed', async () => {
    expect(await node.seal.status()).toMatchObject({ initialized: false, sealed: true, threshold: 0, shares: 0 });
    const result = await initialize(node.seal, request(5, 3));
    expect(result.keys).toHaveLength(5);
    expect(result.keysBase64.map((key) => Buffer.from(key, 'base64').toString('hex'))).toEqual(result.keys);
    expect(await node.seal.status()).toMatchObject({ initialized: true, sealed: true, threshold: 3, shares: 5 });
    await unsealWith(node, result, 4, 0);
    expect(node.barrier.sealed).toBe(true);
    await unsealWith(node, result, 2);
    expect(await node.seal.status()).toMatchObject({ sealed: false, progress: 0, nonce: '' });
  });

  it('with one share hands out the key itself', async () => {
    const result = await initialize(node.seal, request(1, 1));
    expect(Buffer.from(result.keys[0] ?? '', 'hex')).toHaveLength(32);
    await unsealWith(node, result, 0);
    expect(node.barrier.sealed).toBe(false);
  });

  it('happens once', async () => {
    await initialize(node.seal, request(1, 1));
    await expect(initialize(node.seal, request(1, 1))).rejects.toMatchObject({ code: 'initialized' });
  });

  it('counts with its last write; one that came to nothing is cleared away by the next', async () => {
    await backend.tamper([{ kind: 'put', key: 'core/newest-program', value: new Uint8Array([1]) }]);
    for (let failed = 0; failed < 2; failed++) {
      const founding = await node.seal.found(request(3, 2));
      await founding.begin();
      await put(node.barrier, `logical/${String(failed)}`, 'x');
      expect(await node.seal.status()).toMatchObject({ initialized: false });
      // The process dies here.
      node = makeNode(backend);
    }
    const result = await initialize(node.seal, request(3, 2));
    expect(backend.list('logical/')).toEqual([]);
    expect(backend.get('core/newest-program')).toEqual(new Uint8Array([1]));
    expect(backend.get('core/seal/founding')).toBeUndefined();
    await unsealWith(node, result, 0, 1);
    expect(node.barrier.sealed).toBe(false);
  });

  it('spares the keys of a cluster whose seal is missing', async () => {
    await initialize(node.seal, request(1, 1));
    await backend.tamper([{ kind: 'delete', key: 'core/seal-config' }]);
    await expect(initialize(node.seal, request(1, 1))).rejects.toMatchObject({ code: 'corrupt' });
    expect(backend.get('core/keyring')).toBeDefined();
  });

  // The order in which Vault looks decides which of two mistakes a client is told.
  it.each([
    [0, 0, 'shares must be at least one'],
    [-1, 1, 'shares must be at least one'],
    [1.5, 1, 'shares must be at least one'],
    [1, 0, 'threshold must be at least one'],
    [5, 1, 'threshold must be greater than one for multiple shares'],
    [256, 3, 'shares must be less than 256'],
    [5, 256, 'threshold must be less than 256'],
    [2, 3, 'threshold cannot be larger than shares'],
  ])('refuses %d shares of which %d are needed', async (shares, threshold, message) => {
    await expect(initialize(node.seal, request(shares, threshold))).rejects.toMatchObject({
      code: 'invalid-config',
      message: expect.stringContaining(message) as string,
    });
    expect(backend.appliedIndex()).toBe(0);
  });

  it('refuses keys of holders that cannot be used before anything is written', async () => {
    const signing = await generateKey({ type: 'ecc', userIDs: [{ name: 'Signer' }], subkeys: [], format: 'object' });
    const signingKey = Buffer.from(signing.publicKey.write()).toString('base64');
    const bad = [
      { ...request(2, 2), pgpKeys: ['x'] },
      { ...request(2, 2), pgpKeys: ['x', 'y'] },
      { ...request(1, 1), rootTokenPgpKey: 'x' },
      { ...request(1, 1), rootTokenPgpKey: signingKey },
      { ...request(1, 1), pgpKeys: [signingKey] },
    ];
    for (const asked of bad) {
      await expect(initialize(node.seal, asked)).rejects.toMatchObject({ code: 'invalid-config' });
    }
    expect(backend.appliedIndex()).toBe(0);
  });

  it('encrypts each share for its holder', async () => {
    const people = await Promise.all(
      [1, 2].map(() => generateKey({ type: 'ecc', userIDs: [{ name: 'Holder' }], format: 'object' })),
    );
    const pgpKeys = people.map(({ publicKey }) => Buffer.from(publicKey.write()).toString('base64'));
    const result = await initialize(node.seal, { ...request(2, 2), pgpKeys });
    for (const [index, { privateKey }] of people.entries()) {
      const message = await readMessage({ binaryMessage: Buffer.from(result.keys[index] ?? '', 'hex') });
      await node.seal.unseal(fromHex(String((await decrypt({ message, decryptionKeys: privateKey })).data)), HERE);
    }
    expect(node.barrier.sealed).toBe(false);
  });

  it('lets neither shares nor keys through to the store', async () => {
    const { keys } = await initializeUnsealed(node.seal, request(3, 2));
    const sealKey = combine(keys.map((key) => fromHex(key).reveal()));
    for (const key of backend.keys({ from: '', to: '\u{10ffff}' })) {
      const value = Buffer.from(backend.get(key) ?? new Uint8Array());
      for (const secret of [...keys.map((share) => fromHex(share).reveal()), sealKey]) {
        expect(value.includes(Buffer.from(secret).subarray(0, 16))).toBe(false);
      }
    }
  });
});

describe('unsealing', () => {
  it('counts shares under a nonce, a share twice as one, until it is reset', async () => {
    const { keys } = await initialize(node.seal, request(4, 4));
    const first = await node.seal.unseal(fromHex(keys[0]), HERE);
    expect(first).toMatchObject({ progress: 1, sealed: true });
    expect(first.nonce).toMatch(/^[0-9a-f-]{36}$/);
    expect(await node.seal.unseal(fromHex(keys[0]), HERE)).toMatchObject({ progress: 1, nonce: first.nonce });
    expect(await node.seal.unseal(fromHex(keys[1]), HERE)).toMatchObject({ progress: 2, nonce: first.nonce });
    node.seal.resetUnseal();
    expect(await node.seal.status()).toMatchObject({ progress: 0, nonce: '' });
    const again = await node.seal.unseal(fromHex(keys[2]), HERE);
    expect(again.progress).toBe(1);
    expect(again.nonce).not.toBe(first.nonce);
    // With the two from before the reset, this would be the fourth.
    expect(await node.seal.unseal(fromHex(keys[3]), HERE)).toMatchObject({ progress: 2, sealed: true });
  });

  it('begins anew when shares do not fit', async () => {
    const { keys } = await initialize(node.seal, request(3, 2));
    await node.seal.unseal(fromHex(keys[0]), HERE);
    await expect(node.seal.unseal(new Secret(systemRandom.bytes(33)), HERE)).rejects.toMatchObject({
      code: 'wrong-key',
    });
    expect(await node.seal.status()).toMatchObject({ progress: 0, sealed: true });
    await node.seal.unseal(fromHex(keys[0]), HERE);
    expect(await node.seal.unseal(fromHex(keys[2]), HERE)).toMatchObject({ sealed: false });
  });

  it('refuses what cannot be a share, keeping the others', async () => {
    const { keys } = await initialize(node.seal, request(3, 2));
    await node.seal.unseal(fromHex(keys[0]), HERE);
    for (const length of [0, 1, 32, 34]) {
      await expect(node.seal.unseal(new Secret(new Uint8Array(length)), HERE)).rejects.toMatchObject({
        code: 'invalid-share',
      });
    }
    expect(await node.seal.status()).toMatchObject({ progress: 1 });
  });

  it('refuses another share of the same x, and starts over', async () => {
    const { keys } = await initialize(node.seal, request(3, 2));
    const forged = fromHex(keys[0]).reveal();
    forged[0] = (forged[0] ?? 0) ^ 1;
    await node.seal.unseal(fromHex(keys[0]), HERE);
    await expect(node.seal.unseal(new Secret(forged), HERE)).rejects.toMatchObject({ code: 'wrong-key' });
    expect(await node.seal.status()).toMatchObject({ progress: 0 });
  });

  it('counts right shares whatever strangers give between them', async () => {
    const { keys } = await initialize(node.seal, request(5, 3));
    const disturb = async (): Promise<void> => {
      for (let given = 0; given < 100; given++) {
        const random = new Secret(systemRandom.bytes(33));
        await node.seal.unseal(random, HERE).catch((error: unknown) => expect(error).toBeInstanceOf(BarrierError));
      }
    };
    for (const index of [4, 1]) {
      await disturb();
      expect(await node.seal.unseal(fromHex(keys[index]), HERE)).toMatchObject({ sealed: true });
    }
    await disturb();
    expect(await node.seal.unseal(fromHex(keys[0]), HERE)).toMatchObject({ sealed: false, progress: 0, nonce: '' });
  });

  it('tells by nothing but its end which shares were right', async () => {
    const { keys } = await initialize(node.seal, request(5, 3));
    const answers: unknown[] = [];
    const give = async (share: Secret<Uint8Array>): Promise<void> => {
      answers.push(await node.seal.unseal(share, HERE).catch((error: unknown) => String(error)));
    };
    // The last byte is a share's x coordinate: two shares with the same one get another error.
    const taken = keys.map((key) => Buffer.from(key, 'hex').at(-1));
    const free = Array.from({ length: 9 }, (_, at) => at + 1).filter((x) => !taken.includes(x));
    const random = (): Secret<Uint8Array> => new Secret(new Uint8Array([...systemRandom.bytes(32), free.pop() ?? 0]));
    for (const share of [fromHex(keys[0]), random(), random()]) await give(share);
    for (const share of [random(), fromHex(keys[1]), random()]) await give(share);
    const [first, second, third, ...others] = answers;
    expect(others).toMatchObject([{ progress: 1 }, { progress: 2 }, third]);
    expect([first, second]).toMatchObject([{ progress: 1 }, { progress: 2 }]);
  });

  it('does the same where an older program wrote the seal, as long as there are few wrong shares', async () => {
    const { keys } = await initialize(node.seal, request(5, 3));
    await backend.tamper([{ kind: 'delete', key: 'core/seal/share-checks' }]);
    for (const index of [0, 1, 2]) {
      await node.seal.unseal(new Secret(systemRandom.bytes(33)), HERE).catch(() => undefined);
      await node.seal.unseal(fromHex(keys[index]), HERE).catch(() => undefined);
    }
    expect(node.barrier.sealed).toBe(false);
  });

  it('needs initialisation, and changes nothing once done', async () => {
    await expect(node.seal.unseal(new Secret(new Uint8Array(33)), HERE)).rejects.toMatchObject({
      code: 'not-initialized',
    });
    const result = await initialize(node.seal, request(1, 1));
    await unsealWith(node, result, 0);
    expect(await node.seal.unseal(new Secret(new Uint8Array(5)), HERE)).toMatchObject({ sealed: false, progress: 0 });
  });

  it('says so when the stored root key was damaged, which is not a wrong share', async () => {
    const { keys } = await initialize(node.seal, request(1, 1));
    await backend.tamper([{ kind: 'put', key: 'core/seal/root-key', value: new Uint8Array(5) }]);
    await expect(node.seal.unseal(fromHex(keys[0]), HERE)).rejects.toMatchObject({ code: 'corrupt' });
    await backend.tamper([{ kind: 'delete', key: 'core/seal/root-key' }]);
    await expect(node.seal.unseal(fromHex(keys[0]), HERE)).rejects.toMatchObject({ code: 'corrupt' });
    await backend.tamper([{ kind: 'put', key: 'core/seal-config', value: new Uint8Array([123]) }]);
    await expect(Promise.resolve().then(() => node.seal.status())).rejects.toMatchObject({ code: 'corrupt' });
  });

  it('can be undone by sealing, which forgets the key', async () => {
    const result = await initializeUnsealed(node.seal, request(1, 1));
    await put(node.barrier, 'logical/a', 'x');
    expect(node.seal.sealKey()).toBeDefined();
    node.seal.seal();
    expect(node.seal.sealKey()).toBeUndefined();
    expect(node.barrier.sealed).toBe(true);
    await unsealWith(node, result, 0);
    expect(await read(node.barrier, 'logical/a')).toBe('x');
  });
});

describe('the key of the seal, for what is under way with it', () => {
  const zeros = new Uint8Array(32);

  it('is gone with the sealing: nothing is sealed with what is left of it', async () => {
    const result = await initializeUnsealed(node.seal, request(1, 1));
    const held = [node.seal.sealKey(), node.seal.snapshotKey()] as SealKey[];
    const sealed = held.map((key) => key.encrypt(Buffer.from('sums')));
    node.seal.seal();
    for (const [at, key] of held.entries()) {
      expect(() => key.encrypt(zeros)).toThrow(expect.objectContaining({ name: 'BarrierError', code: 'sealed' }));
      expect(() => key.decrypt(sealed[at] as Uint8Array)).toThrow(expect.objectContaining({ code: 'sealed' }));
    }
    await unsealWith(node, result, 0);
    expect(() => held[0]?.encrypt(zeros)).toThrow(expect.objectContaining({ code: 'sealed' }));
  });

  it('stays when the store tells it again, and is gone when there is another', async () => {
    await initializeUnsealed(node.seal, request(1, 1));
    const held = node.seal.snapshotKey() as SealKey;
    const sealed = held.encrypt(Buffer.from('sums'));
    await backend.replace([]);
    expect(Buffer.from(held.decrypt(sealed)).toString()).toBe('sums');
    expect(Buffer.from(node.seal.snapshotKey()?.decrypt(held.encrypt(zeros)) ?? []).equals(zeros)).toBe(true);
    await reshare(node.seal, 1, 1);
    expect(() => held.encrypt(zeros)).toThrow(expect.objectContaining({ code: 'sealed' }));
  });
});

describe('joining', () => {
  it('collects shares for the cluster, joins with its key, and unseals from what arrived', async () => {
    const made = await initializeUnsealed(node.seal, request(3, 2));
    await put(node.barrier, 'logical/a', 'x');
    const empty = new WatchedBackend();
    const joiner = makeNode(empty);
    const challenge = node.seal.sealKey()?.encrypt(Buffer.from('challenge')) ?? new Uint8Array();
    let answer = '';
    joiner.seal.expectJoin(await clusterOf(node), async (key: SealKey) => {
      answer = Buffer.from(key.decrypt(challenge)).toString();
      const keys = backend.keys({ from: '', to: '\u{10ffff}' });
      await empty.tamper(
        keys.map((name) => ({ kind: 'put', key: name, value: backend.get(name) ?? new Uint8Array() })),
      );
    });
    expect(await joiner.seal.status()).toMatchObject({ initialized: true, sealed: true, threshold: 2, shares: 3 });
    await unsealWith(joiner, made, 2, 1);
    expect(answer).toBe('challenge');
    expect(await read(joiner.barrier, 'logical/a')).toBe('x');
  });

  it('that fails drops the shares, tells why, and can be tried again', async () => {
    const made = await initializeUnsealed(node.seal, request(2, 2));
    const joiner = makeNode(new WatchedBackend());
    let attempts = 0;
    joiner.seal.expectJoin(await clusterOf(node), () => {
      attempts++;
      return Promise.reject(new Error('the leader is gone'));
    });
    for (let attempt = 1; attempt <= 2; attempt++) {
      await expect(unsealWith(joiner, made, 0, 1)).rejects.toThrow('the leader is gone');
      expect(await joiner.seal.status()).toMatchObject({ sealed: true, progress: 0 });
    }
    expect(attempts).toBe(2);
  });

  it('does not ask the cluster about shares that do not fit', async () => {
    await initializeUnsealed(node.seal, request(2, 2));
    const joiner = makeNode(new WatchedBackend());
    let asked = 0;
    joiner.seal.expectJoin(await clusterOf(node), () => Promise.resolve(void asked++));
    await joiner.seal.unseal(new Secret(systemRandom.bytes(33)), HERE);
    const random = new Secret(systemRandom.bytes(33));
    await expect(joiner.seal.unseal(random, HERE)).rejects.toBeInstanceOf(BarrierError);
    expect(asked).toBe(0);
  });

  it('counts right shares whatever is given between them, from the same address or from many', async () => {
    const made = await initializeUnsealed(node.seal, request(5, 3));
    const joiner = makeNode(new WatchedBackend());
    joiner.seal.expectJoin(await clusterOf(node), () => Promise.reject(new Error('the key is right')));
    const giveWrong = async (): Promise<void> => {
      for (let given = 0; given < 200; given++) {
        const source = given % 2 === 0 ? HERE : `10.0.0.${String(given)}`;
        await joiner.seal.unseal(new Secret(systemRandom.bytes(33)), source).catch((error: unknown) => {
          expect(error).toBeInstanceOf(BarrierError);
        });
      }
    };
    for (const index of [0, 1]) {
      await unsealWith(joiner, made, index);
      await giveWrong();
    }
    await expect(unsealWith(joiner, made, 2)).rejects.toThrow('the key is right');
  });

  it('expects a seal configuration that makes sense', () => {
    const senseless = { sealConfig: new Uint8Array([1]), shareHashes: undefined, proof: new Uint8Array() };
    expect(() => node.seal.expectJoin(senseless, () => Promise.resolve())).toThrow('seal configuration');
  });

  it('with a key for another purpose or of another cluster does not work', async () => {
    await initializeUnsealed(node.seal, request(1, 1));
    const other = makeNode(new WatchedBackend());
    await initializeUnsealed(other.seal, request(1, 1));
    const sealed = node.seal.sealKey()?.encrypt(Buffer.from('challenge')) ?? new Uint8Array();
    expect(() => other.seal.sealKey()?.decrypt(sealed)).toThrow(
      expect.objectContaining({ code: 'wrong-key' }) as Error,
    );
    const rootKey = backend.get('core/seal/root-key') ?? new Uint8Array();
    expect(() => node.seal.sealKey()?.decrypt(rootKey)).toThrow(
      expect.objectContaining({ code: 'wrong-key' }) as Error,
    );
  });
});
