import { createReadStream, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { AskShare } from './old-barrier.ts';
import { OldServer } from './old-server.fixture.ts';
import { SnapshotSource } from './snapshot-source.ts';

describe('SnapshotSource', () => {
  let folder: string;
  let file: string;
  let server: OldServer;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-old-'));
    file = join(folder, 'old.snap');
    server = new OldServer()
      .put('a/1', { one: 1 })
      .put('a/2', new Uint8Array([7]))
      .put('b', { three: 3 });
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const givenBy =
    (shares: readonly Uint8Array[]): AskShare =>
    (number) =>
      Promise.resolve(shares[number - 1] ?? new Uint8Array());
  const leftOvers = (): number => readdirSync(tmpdir()).filter((name) => name.startsWith('coffer-import-')).length;

  it('gives all entries, decrypted by the key of their term', async () => {
    await server.save(file);
    const before = leftOvers();
    const source = await SnapshotSource.open(file, givenBy(server.shares.slice(1)));
    expect(source.keys.filter((key) => !key.startsWith('core/'))).toEqual(['a/1', 'a/2', 'b']);
    expect(Buffer.from((await source.get('a/1')) ?? []).toString()).toBe('{"one":1}');
    expect(await source.get('a/2')).toEqual(Buffer.from([7]));
    expect(await source.get('c')).toBeUndefined();
    await source.close();
    expect(leftOvers()).toBe(before);
  });

  it.each([
    ['keys of another cluster', () => new OldServer().shares, 'the unseal keys do not decrypt this snapshot'],
    ['the same key twice', (own: readonly Uint8Array[]) => [own[0], own[0]], 'the unseal keys do not belong together'],
    ['what is no key', () => [Buffer.from('x'), Buffer.from('y')], 'the unseal keys do not belong together'],
  ])('refuses %s, and leaves nothing behind', async (_, keys, text) => {
    await server.save(file);
    const before = leftOvers();
    const shares = keys(server.shares) as readonly Uint8Array[];
    await expect(SnapshotSource.open(file, givenBy(shares))).rejects.toMatchObject({
      code: 'wrong-keys',
      message: expect.stringContaining(text) as unknown,
    });
    expect(leftOvers()).toBe(before);
  });

  it('takes other keys after wrong ones, and no state that is too large', async () => {
    await server.save(file);
    const archive = { pieces: createReadStream(file), name: 'the file', folder };
    const source = await SnapshotSource.receive(archive);
    await expect(source.unlock(givenBy(new OldServer().shares))).rejects.toMatchObject({ code: 'wrong-keys' });
    await source.unlock(givenBy(server.shares));
    expect(await source.get('a/2')).toEqual(Buffer.from([7]));
    await source.close();
    await expect(
      SnapshotSource.receive({ ...archive, pieces: createReadStream(file), stateBytesMax: 10 }),
    ).rejects.toThrow(/^the file is too large: .* at most 10 are accepted/);
    expect(readdirSync(folder)).toEqual(['old.snap']);
  });

  it('refuses a file that was cut short, or changed', async () => {
    await server.save(file);
    const whole = readFileSync(file);
    for (const bytes of [whole.subarray(0, whole.length / 2), Buffer.from('no snapshot'), new Uint8Array()]) {
      writeFileSync(file, bytes);
      await expect(SnapshotSource.open(file, givenBy(server.shares))).rejects.toMatchObject({ code: 'unreadable' });
    }
  });

  it('names an entry whose bytes were changed', async () => {
    const stored = server.stored('a/1');
    stored[stored.length - 1] = (stored.at(-1) ?? 0) ^ 1;
    await server.save(file);
    const source = await SnapshotSource.open(file, givenBy(server.shares));
    await expect(source.get('a/1')).rejects.toThrow('the entry a/1 cannot be decrypted');
    await source.close();
  });
});
