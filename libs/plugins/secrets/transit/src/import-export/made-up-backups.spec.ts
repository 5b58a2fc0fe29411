import { loopIterationsDuring, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { TransitEngine } from '../transit.engine.ts';

const VERSION = { key: Buffer.alloc(32, 1).toString('base64'), time: '2020-01-01T00:00:00Z' };
const HOUR_NS = 3600e9;

let engine: OpenEngine;
beforeEach(async () => {
  engine = await openEngine(new TransitEngine());
});
afterEach(() => engine.close());

/** @param written changes the JSON itself */
function restore(changes: Readonly<Record<string, unknown>>, count = 1, written = (json: string) => json) {
  const numbers = {
    latest_version: count,
    min_available_version: 1,
    min_decryption_version: 1,
    min_encryption_version: 0,
  };
  const open = { exportable: true, allow_plaintext_backup: true };
  const policy = { type: 0, keys: {}, auto_rotate_period: 0, ...numbers, ...open, ...changes };
  const json = JSON.stringify({ policy, archived_keys: { keys: Array(count).fill(VERSION) } });
  return engine.update('restore/k', { backup: btoa(written(json)) });
}

describe('a backup', () => {
  it.each([
    [{ type: 11, key_size: 2_147_483_647 }, 'key_size'],
    [{ type: 11, key_size: 1 }, 'key_size'],
    [{ name: { toString: 1 } }, 'expected name'],
    [{ auto_rotate_period: { toString: 1, valueOf: 1 } }, 'expected auto_rotate_period'],
    [{ version_template: 'x:{{version}}:' }, 'version_template'],
  ])('is refused with %j', async (changes, field) => {
    await expect(restore(changes)).rejects.toThrow(field);
  });

  it('is refused with an RSA key of another length than its type says', async () => {
    await engine.update('keys/short', { type: 'rsa-2048', exportable: true, allow_plaintext_backup: true });
    const json = atob(String((await engine.read('backup/short'))?.data?.backup));
    const backup = btoa(json.replace('"type":3,', '"type":4,'));
    await expect(engine.update('restore/k', { backup })).rejects.toThrow('is not a valid rsa-4096 key');
  });

  it('is refused with a version that cannot be counted up', async () => {
    const written = (json: string) => json.replace(/(?<=(latest|available)_version":)1/g, '9007199254740991.0');
    await expect(restore({}, 1, written)).rejects.toThrow('latest_version');
  });

  it.each([
    [2, 1],
    [3, 0],
  ])('of a key with convergent_version %d brings %d warnings', async (version, count) => {
    await restore({ derived: true, kdf: 1, convergent_encryption: true, convergent_version: version });
    expect(engine.warnings).toHaveLength(count);
  });

  it.each([
    [{}, 2],
    [{ Imported: true }, 1],
  ])('of a key that is overdue (%j) has version %d at once, and keeps it', async (changes, version) => {
    await restore({ auto_rotate_period: HOUR_NS, ...changes });
    await engine.clock.advance(60_000);
    await engine.idle();
    expect((await engine.read('keys/k'))?.data?.latest_version).toBe(version);
  });
});

describe('a key with thousands of versions', () => {
  it.each(['byok-export/to/k', 'keys/k', 'export/signing-key/k'])(
    'leaves others their turns during %s',
    async (path) => {
      await engine.update('keys/to', { type: 'rsa-2048' });
      await restore({ type: 2, derived: true, kdf: 1 }, 3000);
      expect(await loopIterationsDuring(() => engine.ask('read', path, { context: 'YQ==' }))).toBeGreaterThan(1000);
    },
  );
});
