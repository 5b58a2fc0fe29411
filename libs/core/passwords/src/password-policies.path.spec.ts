import { ROOT_NAMESPACE } from '@coffer/sdk';
import { world } from './password-world.fixture.ts';

const DIGITS = 'length = 12\nrule "charset" {\n  charset = "0123456789"\n}';
const MISSING = [404, 'policy does not exist'];

describe('sys/policies/password', () => {
  it('writes, reads, lists and deletes', async () => {
    const { ask } = world();
    expect(await ask('list', '')).toBeUndefined();
    expect(await ask('update', '/digits', { policy: DIGITS })).toBeUndefined();
    expect(await ask('read', '/digits')).toEqual({ policy: DIGITS });
    expect(await ask('read', '/digits/generate')).toEqual({ password: expect.stringMatching(/^\d{12}$/) });
    expect(await ask('list', '')).toEqual({ keys: ['digits'] });
    expect(await ask('delete', '/digits')).toBeUndefined();
    expect(await ask('delete', '/digits')).toBeUndefined();
    expect(await ask('read', '/digits')).toEqual(MISSING);
    expect(await ask('read', '/digits/generate')).toEqual(MISSING);
  });

  it('takes a policy in base64, and keeps what it says', async () => {
    const { ask } = world();
    await ask('update', '/packed', { policy: Buffer.from(DIGITS).toString('base64') });
    expect(await ask('read', '/packed')).toEqual({ policy: DIGITS });
  });

  it('tells names apart by case, and takes any', async () => {
    const { ask } = world();
    const names = ['App', 'app', 'generate', 'é %2F', 'team/a', 'team/a/generate/b'];
    for (const [index, name] of names.entries())
      await ask('update', `/${name}`, { policy: `length = ${String(index + 4)} rule "charset" { charset = "a" }` });
    expect(await ask('list', '')).toEqual({ keys: names });
    for (const [index, name] of names.entries())
      expect(await ask('read', `/${name}/generate`)).toEqual({ password: 'a'.repeat(index + 4) });
    expect(await ask('read', '/APP')).toEqual(MISSING);
  });

  it('keeps those of each namespace apart', async () => {
    const { ask, passwords } = world();
    const team = { id: 'ns1', path: 'team/' };
    await ask('update', '/digits', { policy: DIGITS }, team);
    expect(await ask('read', '/digits')).toEqual(MISSING);
    expect(await ask('list', '')).toBeUndefined();
    expect(await ask('read', '/digits', {}, team)).toEqual({ policy: DIGITS });
    expect(await passwords.generate(team, 'digits')).toMatch(/^\d{12}$/);
    await expect(passwords.generate(ROOT_NAMESPACE, 'digits')).rejects.toThrow('no password policy found: "digits"');
  });

  it.each([
    [{}, 'missing policy'],
    [{ policy: '' }, 'missing policy'],
    [{ policy: 'length = 8' }, 'no charset specified'],
    [{ policy: DIGITS, entropy_source: 'dice' }, 'entropy_source: unsupported entropy source dice'],
  ])('refuses %j, and keeps what was there', async (data, text) => {
    const { ask } = world();
    await ask('update', '/p', { policy: DIGITS });
    expect(await ask('update', '/p', data)).toEqual([400, expect.stringContaining(text)]);
    expect(await ask('read', '/p')).toEqual({ policy: DIGITS });
  });

  it('shows the source of chance that was named', async () => {
    const { ask } = world();
    await ask('update', '/p', { policy: DIGITS, entropy_source: 'platform' });
    expect(await ask('read', '/p')).toEqual({ policy: DIGITS, entropy_source: 'platform' });
    await ask('update', '/p', { policy: DIGITS });
    expect(await ask('read', '/p')).toEqual({ policy: DIGITS });
  });

  it('warns of what has no effect', async () => {
    const { ask, warnings } = world();
    await ask('update', '/p', { policy: 'length = 8\nrule "charset" {\n charset = "ab"\n note = 4\n}' });
    expect(warnings).toEqual(['rule 1: "note" has no effect; expected charset and min-chars']);
  });

  it.each([
    ['min_chars', 'length = 8 rule "charset" { charset = "ab" min_chars = 4 }'],
    ['minchar', 'length = 8 rule "charset" { charset = "ab" minchar = 4 }'],
    ['max_repeats', 'length = 8 max_repeats = 2 rule "charset" { charset = "ab" }'],
  ])('rejects the restriction %s, which has no effect', async (key, policy) => {
    expect(await world().ask('update', '/p', { policy })).toEqual([
      400,
      expect.stringContaining(`"${key}" has no effect`),
    ]);
  });

  it.each([
    ['read', ''],
    ['update', ''],
    ['list', '/p'],
    ['patch', '/p'],
    ['update', '/p/generate'],
  ] as const)('has no %s at "%s"', async (operation, path) => {
    const { ask } = world();
    expect(await ask(operation, path, { policy: DIGITS })).toEqual([405]);
  });
});

describe('passwords for engines', () => {
  it('are made by a policy that is parsed once, until it changes', async () => {
    const { ask, passwords, store } = world();
    await ask('update', '/own', { policy: DIGITS });
    for (let count = 0; count < 3; count++) expect(await passwords.generate(ROOT_NAMESPACE, 'own')).toMatch(/^\d{12}$/);
    expect(store.parsings).toBe(1);
    await ask('update', '/own', { policy: 'length = 5 rule "charset" { charset = "a" }' });
    expect(await passwords.generate(ROOT_NAMESPACE, 'own')).toBe('aaaaa');
  });

  it('are Vault’s default where no policy is named', async () => {
    const { ask, passwords } = world();
    // A policy called `default` is one like others.
    await ask('update', '/default', { policy: DIGITS });
    for (const name of [undefined, '']) {
      const password = await passwords.generate(ROOT_NAMESPACE, name);
      expect(password).toMatch(/^[a-zA-Z0-9-]{20}$/);
      for (const kind of [/[a-z]/, /[A-Z]/, /\d/, /-/]) expect(password).toMatch(kind);
    }
    expect(await passwords.generate(ROOT_NAMESPACE, 'default')).toMatch(/^\d{12}$/);
  });
});
