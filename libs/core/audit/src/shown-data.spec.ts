import { parseExactJson } from '@coffer/kernel';
import { inertJson } from './audit-line.ts';
import { Digests, Hasher } from './hasher.ts';
import { NONE_SHOWN, ShownData, WHOLE } from './shown-data.ts';
import type { ShownNames } from './shown-data.ts';

const hasher = new Hasher(Buffer.alloc(32, 1));
const hash = (text: string): string => hasher.hash(text);
const data = (membersMax = 10, raw = false): ShownData => new ShownData(hasher, new Digests(), raw, membersMax);
const fields = (shown: ShownData, ...given: Parameters<ShownData['fields']>): Record<string, unknown> =>
  JSON.parse(shown.fields(...given)) as Record<string, unknown>;
const named = (clear: readonly string[], secret: readonly string[] = []): ShownNames => ({
  clear: new Set(clear),
  secret: new Set(secret),
});
const anyNames = { declared: [], arbitrary: true };
const many = (count: number): readonly string[] => Array.from({ length: count }, (_, index) => `item ${String(index)}`);

describe('ShownData', () => {
  it('hashes each text, and shows numbers, booleans, null and declared names', () => {
    const sent = { password: 'p', ttl: 5, nested: { a: ['x', true], b: null } };
    expect(fields(data(), sent, NONE_SHOWN, { declared: ['password', 'ttl', 'nested'], arbitrary: false })).toEqual({
      password: hash('p'),
      ttl: 5,
      nested: { a: [hash('x'), true], b: null },
    });
  });

  it.each([
    ['quotes, escapes and what a shell runs', { 'a"b': 'c\\d\n', '$(x)': '`y`;<z>', é: '\u0085\ud800' }],
    ['what JSON leaves out or makes null', { gone: undefined, list: [undefined, Number.NaN], far: Infinity, less: -0 }],
    ['what is empty', { object: {}, list: [], text: '', '': 1e21 }],
    ['a number as it was sent', parseExactJson('{"n":12345678901234567890}') as Record<string, unknown>],
  ])('writes with log_raw the very text of inertJson: %s', (_, sent) => {
    expect(data(256, true).fields(sent, NONE_SHOWN)).toBe(inertJson(sent));
    expect(data(256, true).fields({ inner: sent }, NONE_SHOWN)).toBe(inertJson({ inner: sent }));
  });

  it('never writes a name twice, though two names have one HMAC', () => {
    const long = 'x'.repeat(70_000);
    const both = { [long]: 1, [new Digests().of(long)]: 2 };
    const shown = { [hash(long)]: 1, [`${hash(long)}#`]: 2 };
    expect(fields(data(), both, NONE_SHOWN)).toEqual(shown);
    expect(fields(data(), { inner: both }, NONE_SHOWN)).toEqual({ inner: shown });
    const spelledOut = { [long]: 1, [`${hash(long)}#`]: 2, [hash(long)]: 3 };
    expect(fields(data(10, true), spelledOut, NONE_SHOWN)).toEqual({ ...shown, [`${hash(long)}##`]: 3 });
  });

  it('hashes numbers and booleans below secret names, too: a PIN may be one', () => {
    const names = { clear: new Set(['pin']), secret: new Set(['data', 'password']) };
    const sent = { password: 70707, ttl: 5, data: { pin: 1234, on: true, none: null } };
    expect(fields(data(), sent, names, anyNames)).toEqual({
      password: hash('70707'),
      ttl: 5,
      data: { pin: hash('1234'), on: hash('true'), none: null },
    });
  });

  it('has one HMAC for a value with more members than are left, of its JSON', () => {
    const list = many(11);
    const object = Object.fromEntries(list.map((name) => [name, 1]));
    const rules = { declared: ['list', 'object', 'small', 'text'], arbitrary: false };
    const shown = fields(data(), { text: 't', list, object, small: many(10) }, NONE_SHOWN, rules);
    expect(shown).toEqual({
      list: [WHOLE, hash(JSON.stringify(list))],
      object: { [WHOLE]: hash(JSON.stringify(object)) },
      small: many(10).map(hash),
      text: hash('t'),
    });
  });

  it('has one HMAC for all fields where they are too many, but never for those that are declared', () => {
    const sent = { ...Object.fromEntries(many(5000).map((name) => [name, name])), username: 'ann', list: ['admin'] };
    expect(fields(data(), sent, NONE_SHOWN, { declared: ['username', 'list'], arbitrary: false })).toEqual({
      username: hash('ann'),
      list: [hash('admin')],
      [WHOLE]: hash(JSON.stringify(sent)),
    });
  });

  it('finds long texts by the same look-up as short ones', () => {
    const long = 'x'.repeat(100_000);
    const shown = fields(data(), { long }, NONE_SHOWN, anyNames);
    expect(shown).toEqual({ long: hash(long) });
    expect(shown.long).toHaveLength('hmac-sha256:'.length + 64);
  });

  it.each([
    ['db.password', true],
    ['databaseConnectionString', true],
    ['secret/data/app', true],
    ['Пароль', true],
    ['{"password":"CANARY"}', false],
    ['hvs.CAESIJ8f2kQm3xY7vB1nW4zR', false],
    ['a'.repeat(65), false],
    ['a\u001b[2J', false],
    ['$(id)', false],
    ['', false],
  ])('says of the name %j that it may be shown: %s', (name, isShown) => {
    const expected = isShown ? name : hash(name);
    expect(fields(data(), { [name]: 'v' }, NONE_SHOWN, anyNames)).toEqual({ [expected]: hash('v') });
    expect(fields(data(), { outer: { [name]: 1 } }, NONE_SHOWN)).toEqual({ outer: { [expected]: 1 } });
  });

  it('hashes names that are not declared, or have no value: they may be a body that was misread', () => {
    const rules = { declared: ['password'], arbitrary: false };
    expect(fields(data(), { hunter2: 'v' }, named(['hunter2']), rules)).toEqual({ [hash('hunter2')]: hash('v') });
    expect(fields(data(), { hunter2: '' }, NONE_SHOWN, anyNames)).toEqual({ [hash('hunter2')]: '' });
  });

  it('shows texts whose nearest name is public, as Vault does', () => {
    const sent = { a: ['x', { b: 'hidden', a: 'deep' }], c: { a: 'deep' } };
    expect(fields(data(), sent, named(['a']), anyNames)).toEqual({
      a: ['x', { b: hash('hidden'), a: 'deep' }],
      c: { a: 'deep' },
    });
  });

  it('shows nothing below a secret name, at any depth', () => {
    const sent = { data: { a: 'x', list: [{ a: 'x' }] }, more: { data: { a: 'x' }, a: 'x' }, secret: 'x' };
    expect(fields(data(), sent, named(['a', 'data', 'secret'], ['data', 'secret']), anyNames)).toEqual({
      data: { a: hash('x'), list: [{ a: hash('x') }] },
      more: { data: { a: hash('x') }, a: 'x' },
      secret: hash('x'),
    });
  });

  it('has room for so many bytes of public texts, as they stand in the line', () => {
    const [long, dollars] = ['x'.repeat(3000), '$'.repeat(600)];
    const shown = fields(data(), { a: long, b: dollars, c: 'short' }, named(['a', 'b', 'c']), anyNames);
    expect(shown).toEqual({ a: long, b: hash(dollars), c: 'short' });
  });

  it('shows what the server knows as far as it fits', () => {
    const long = '$'.repeat(400);
    const pairs = { team: 'x', long, name: 'y' };
    expect(data().knownPairs(pairs)).toEqual({ team: 'x', name: 'y', [WHOLE]: hash(JSON.stringify(pairs)) });
    expect(data().knownTexts(['a', long])).toEqual(['a', WHOLE, hash(JSON.stringify(['a', long]))]);
    expect(data().knownTexts(many(11))).toEqual(many(11));
    expect(data().path(`kv/${long}`)).toBe(`${`kv/${long}`.slice(0, 256)}#${hash(`kv/${long}`)}`);
  });

  it('shows with log_raw all that is short', () => {
    expect(fields(data(10, true), { '$(id)': 'v' }, NONE_SHOWN, anyNames)).toEqual({ '$(id)': 'v' });
  });
});
