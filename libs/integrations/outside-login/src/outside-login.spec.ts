import { createHash, randomBytes } from 'node:crypto';
import type { Request } from '@coffer/sdk';
import { AskedOnce } from './asked-once.ts';
import { PasswordSeal } from './password-seal.ts';
import { userName } from './user-name.ts';

describe('a question for a request', () => {
  it('is asked once, unless it is another one by now', async () => {
    const once = new AskedOnce<number>();
    const [one, other] = [{}, {}] as unknown as readonly [Request, Request];
    let count = 0;
    const ask = (request: Request, about: unknown): Promise<number> => once.ask(request, about, async () => ++count);
    expect([
      await ask(one, { a: 1 }),
      await ask(one, { a: 1 }),
      await ask(other, { a: 1 }),
      await ask(one, { a: 2 }),
    ]).toEqual([1, 1, 2, 3]);
  });
});

describe('a sealed password', () => {
  const seal = (key: string, newest = 1): PasswordSeal =>
    new PasswordSeal({
      random: { bytes: (count: number) => randomBytes(count) } as never,
      derive: (...args) =>
        createHash('sha256')
          .update(key + args.join())
          .digest(),
      derivationVersion: () => newest,
    });

  it('gets the newest derivation key, and still opens after a rotation', () => {
    for (const version of [1, 2]) expect(seal('a', 3).open(seal('a', version).seal('pw', []), [])).toBe('pw');
    expect(() => seal('a').open(seal('a', 2).seal('pw', []).replace(':2', ''), [])).toThrow('log in again');
  });

  it('is opened by its mount alone, as a whole, and for the server that has proven it', () => {
    const server = ['ldap://a', 'tls12'];
    const sealed = seal('a').seal('pässword', server);
    expect(Buffer.from(sealed, 'base64').toString()).not.toContain('ssword');
    expect(seal('a').open(sealed, server)).toBe('pässword');
    expect(() => seal('b').open(sealed, server)).toThrow();
    expect(() => seal('a').open(sealed.slice(0, 20), server)).toThrow();
    for (const other of [['ldap://b', 'tls12'], ['ldap://a'], []])
      expect(() => seal('a').open(sealed, other)).toThrow('server has changed since the login: log in again');
  });
});

describe('a name that a user typed', () => {
  it('has one spelling', () => {
    for (const typed of ['Eve (temp)', ' EVE\t (temp) ', 'e\u00adve (temp)', '\uff25ve\u3000(temp)', 'eve\0 (temp)'])
      expect([typed, userName(typed, false)]).toEqual([typed, 'eve (temp)']);
    expect(userName(' Zoe\u0308 ', true)).toBe('Zoë');
    expect(userName('\u200b \0', false)).toBe('');
  });
});

describe('a name with marks without end', () => {
  it('is not put in order, which would take seconds', () => {
    const marks = `${'\u0301'.repeat(16_000)}${'\u0323'.repeat(16_000)}`;
    expect(userName(`Q${marks}`, false) === `q${marks}`).toBe(true);
    // Signs that do not print are left out before the marks are counted.
    expect(userName(`q${marks.replaceAll(/./g, '$&\u200b')}`, true) === `q${marks}`).toBe(true);
  });

  it('is not put in order either where its letters only become marks', () => {
    const name = `q${'\u0301\uff9e'.repeat(12_000)}`;
    expect(userName(name, true) === name).toBe(true);
  });
});
