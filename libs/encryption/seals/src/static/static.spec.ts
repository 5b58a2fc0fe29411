import { randomBytes } from 'node:crypto';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeKeyService } from '@coffer/testing';
import { keyNameOf } from '../key-name.ts';
import { openSeal } from '../options.fixture.ts';
import { staticKey } from './static.seal.ts';

const folder = mkdtempSync(join(tmpdir(), 'coffer-static-'));
afterAll(() => rmSync(folder, { recursive: true }));

const fileWith = (name: string, contents: string | Uint8Array): string => {
  writeFileSync(join(folder, name), contents);
  return `file://${join(folder, name)}`;
};
const [first, second] = [randomBytes(32), randomBytes(32)];
const key = { current_key_id: 'one', current_key: first.toString('hex') };
const newer = { current_key_id: 'two', current_key: second.toString('base64') };
const former = { previous_key_id: 'one', previous_key: first.toString('hex') };

describeKeyService('static', () => ({
  open: () => openSeal(staticKey, key),
  openNewer: () => openSeal(staticKey, { ...newer, ...former }),
}));

describe('seal "static"', () => {
  const signal = new AbortController().signal;

  it('names its key in the ciphertext', async () => {
    const service = await openSeal(staticKey, key);
    const wrapped = await service.encrypt(Buffer.from('x'), signal);
    service.close();
    expect(keyNameOf('static', wrapped.ciphertext)).toMatch(`id ${key.current_key_id}`);
  });

  it('takes a key from a file, as bytes or as text, and from the environment', async () => {
    process.env.COFFER_STATIC_SPEC = `${first.toString('base64')}\n`;
    const wrapped = await (await openSeal(staticKey, key)).encrypt(Buffer.from('x'), signal);
    const forms = [fileWith('raw', first), fileWith('text', `${first.toString('hex')}\n`), 'env://COFFER_STATIC_SPEC'];
    for (const current_key of forms) {
      const service = await openSeal(staticKey, { ...key, current_key });
      expect(Buffer.from(await service.decrypt(wrapped.ciphertext, signal)).toString()).toBe('x');
    }
    delete process.env.COFFER_STATIC_SPEC;
  });

  it('warns of a key that others may read', async () => {
    const cautions: string[] = [];
    for (const mode of [0o600, 0o644]) {
      const current_key = fileWith('open', first);
      chmodSync(join(folder, 'open'), mode);
      await openSeal(staticKey, { ...key, current_key }, {}, cautions);
    }
    expect(cautions).toEqual(['current_key: the key file is world-readable']);
  });

  it('says which key it wants, and that a key id stays with its key', async () => {
    const wrapped = await (await openSeal(staticKey, key)).encrypt(Buffer.from('x'), signal);
    await expect((await openSeal(staticKey, newer)).decrypt(wrapped.ciphertext, signal)).rejects.toThrow(
      '"one" is required',
    );
    const swapped = await openSeal(staticKey, { ...newer, current_key_id: 'one' });
    await expect(swapped.decrypt(wrapped.ciphertext, signal)).rejects.toThrow('never reuse a key ID');
  });

  it.each([
    [{}, 'current_key | '],
    [{ current_key_id: 'a' }, 'current_key | '],
    [{ current_key: key.current_key }, 'current_key_id | '],
    [{ ...key, current_key: 'short' }, 'expected a 32-byte key'],
    [{ ...key, current_key: '0'.repeat(64) }, 'all are zero'],
    [{ ...key, current_key: `file://${folder}/none` }, 'cannot be read: ENOENT'],
    [{ ...key, current_key: 'env://COFFER_NO_SUCH' }, 'COFFER_NO_SUCH'],
    [{ ...key, previous_key_id: 'one', previous_key: key.current_key }, 'must differ from'],
  ])('refuses %j', (options, expected) => {
    expect(() => openSeal(staticKey, options)).toThrow(expected);
  });
});
