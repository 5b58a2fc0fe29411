import { describeEngine, openEngine } from '@coffer/testing';
import { decodeBase32, passcodeAt, stepAt } from '@coffer/totp';
import { TotpEngine } from './totp.engine.ts';

const KEY = 'Y64VEVMBTSXCYIWRSHRNDZW62MPGVU2G';
const SETTINGS = { periodSeconds: 30, digits: 6, algorithm: 'SHA1' } as const;

describeEngine('totp', new TotpEngine(), {
  prepare: async (engine) => void (await engine.update('keys/plain', { key: KEY })),
});

async function world() {
  const engine = await openEngine(new TotpEngine(), { conflicts: true });
  await engine.update('keys/ann', { key: KEY });
  const code = (steps = 0): string =>
    passcodeAt(stepAt(engine.clock.nowMs(), SETTINGS) + steps, decodeBase32(KEY) ?? new Uint8Array(), SETTINGS);
  const check = async (sent: string): Promise<unknown> =>
    (await engine.update('code/ann', { code: sent }))?.data?.valid;
  return { engine, code, check };
}

describe('totp', () => {
  it('shows the code of a key that another service gave out, however it was written', async () => {
    const { engine, code } = await world();
    await engine.update('keys/grouped', { key: KEY.toLowerCase().replace(/.{4}/g, '$& ') });
    await engine.update('keys/url', { url: `otpauth://totp/Shop:%20ann%40example.com?secret=${KEY}&period=30` });
    for (const name of ['ann', 'grouped', 'url'])
      expect((await engine.read(`code/${name}`))?.data).toEqual({ code: code() });
    expect((await engine.read('keys/url'))?.data).toEqual({
      account_name: 'ann@example.com',
      algorithm: 'SHA1',
      digits: 6,
      issuer: 'Shop',
      period: 30,
    });
  });

  it('makes keys, and shows them once', async () => {
    const { engine } = await world();
    const made = await engine.update('keys/new', { generate: true, issuer: 'Shop', account_name: 'bob', digits: 8 });
    expect(made?.data).toEqual({
      barcode: expect.stringMatching(/^iVBOR/) as string,
      url: expect.stringMatching(/^otpauth:\/\/totp\/Shop:bob\?.*&secret=[A-Z2-7]{32}$/) as string,
    });
    expect(JSON.stringify(await engine.read('keys/new'))).not.toContain(String(made?.data?.url).slice(-32));
    const shown = await engine.read('code/new');
    expect((await engine.update('code/new', shown?.data))?.data).toEqual({ valid: true });
    const hidden = { generate: true, issuer: 'Shop', account_name: 'bob', exported: false };
    expect(await engine.update('keys/hidden', hidden)).toBeUndefined();
    expect(await engine.list('keys')).toEqual(['ann', 'hidden', 'new']);
  });

  it('takes a code once, whatever its spelling, and none from before it', async () => {
    const { engine, code, check } = await world();
    const spent = code();
    expect(await check(spent)).toBe(true);
    for (const spelled of [`0${spent}`, `+${spent.slice(1)}`, '123', 'abcdef'])
      expect(await check(spelled)).toBe(false);
    for (const spelled of [spent, ` ${spent}`, `${spent} `])
      await expect(check(spelled)).rejects.toThrow('code already used');
    await expect(check(code(-1))).rejects.toThrow('code already used');
    // The same key again is no other one.
    await engine.update('keys/ann', { key: KEY, issuer: 'Shop' });
    await expect(check(spent)).rejects.toThrow('code already used');
    const next = await engine.takenOver();
    await expect(next.update('code/ann', { code: spent })).rejects.toThrow('code already used');
    expect((await next.update('code/ann', { code: code(1) }))?.data).toEqual({ valid: true });
  });

  it('takes no code again when the key is written anew in another spelling', async () => {
    const { engine, code, check } = await world();
    expect(await check(code())).toBe(true);
    await engine.update('keys/ann', { key: `${KEY.toLowerCase()}=` });
    await expect(check(code())).rejects.toThrow('already used');
  });

  it('reads all of a URL that has further question marks, up to its fragment', async () => {
    const { engine } = await world();
    await engine.update('keys/u', { url: `otpauth://totp/a:b?image=https://x/y?z=1&digits=8&secret=${KEY}#f` });
    expect((await engine.read('keys/u'))?.data).toMatchObject({ digits: 8 });
  });

  it('takes the codes of a key that is told another period', async () => {
    const { engine, code, check } = await world();
    expect(await check(code())).toBe(true);
    await engine.update('keys/ann', { key: KEY, period: 60 });
    expect(await check(String((await engine.read('code/ann'))?.data?.code))).toBe(true);
  });

  it('takes a code once of many who show it at the same time', async () => {
    const { code, check } = await world();
    const ends = await Promise.allSettled(Array.from({ length: 10 }, () => check(code())));
    expect(ends.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  });

  it('takes none for a while after several wrong ones, however many come at once', async () => {
    const { engine, code, check } = await world();
    const wrong = String((Number(code()) + 1) % 1_000_000).padStart(6, '0');
    const ends = await Promise.allSettled(Array.from({ length: 12 }, () => check(wrong)));
    expect(ends.filter((end) => end.status === 'fulfilled' && end.value === false)).toHaveLength(5);
    await expect(check(code())).rejects.toThrow('too many wrong codes for the key; try again in 30 seconds');
    await engine.clock.advance(30_000);
    expect(await check(code())).toBe(true);
  });

  it('takes codes when the clock is set right that was ahead while wrong ones came', async () => {
    const { engine, code, check } = await world();
    const wrong = String((Number(code()) + 1) % 1_000_000).padStart(6, '0');
    for (let attempt = 0; attempt < 5; attempt++) await check(wrong);
    await expect(check(code())).rejects.toThrow('too many wrong codes');
    await engine.clock.advance(-86_400_000);
    expect(await check(code())).toBe(true);
  });

  it.each([
    [{}, 'the key value is required'],
    [{ key: 'not base32 !' }, 'invalid key value'],
    [{ url: 'words' }, 'the key value is required'],
    [{ url: 'otpauth://totp/%zz?secret=MY' }, 'invalid "%" escape'],
    [{ url: `otpauth://totp/a?secret=${KEY}&digits=6x` }, 'the digits value in the url'],
    [{ url: `otpauth://totp/a?secret=${KEY}&period=0` }, 'the period value must be greater than zero'],
    [{ key: KEY, digits: 7 }, 'the digits value can only be 6 or 8'],
    [{ key: KEY, algorithm: 'MD5' }, 'the algorithm value is not valid'],
    [{ key: KEY, skew: 2 }, 'the skew value must be 0 or 1'],
    [{ key: KEY, qr_size: 1_000_000 }, 'the qr_size value must be'],
    [{ key: KEY, key_size: 0 }, 'the key_size value must be'],
    [{ generate: true, key: KEY }, 'a key should not be passed'],
    [{ generate: true, url: 'x' }, 'a url should not be passed'],
    [{ generate: true, issuer: 'Shop' }, 'the account_name value is required'],
    [{ generate: true, account_name: 'bob' }, 'the issuer value is required'],
    [{ generate: true, account_name: 'bob', issuer: '語'.repeat(500) }, 'too long for a QR code'],
  ])('refuses the key %j', async (sent, reason) => {
    const { engine } = await world();
    await expect(engine.update('keys/bad', sent)).rejects.toThrow(reason);
  });

  it('forgets a key', async () => {
    const { engine, check, code } = await world();
    await check(code());
    await engine.delete('keys/ann');
    expect((await engine.stored()).size).toBe(0);
    await expect(engine.read('code/ann')).rejects.toThrow('unknown key: ann');
    await expect(check(code())).rejects.toThrow('unknown key: ann');
  });
});
