import { generateKeyPairSync } from 'node:crypto';
import { der } from '@coffer/kernel';
import { coerce, coerceFields, coerceSpelled } from './coerce.ts';
import { field } from './field.ts';
import type { Field } from './field.ts';

const rawJson = (text: string): unknown => (JSON as unknown as { rawJSON(text: string): unknown }).rawJSON(text);

const made = (declared: Field<unknown>, value: unknown): unknown => {
  try {
    return coerce('f', declared, value);
  } catch (error) {
    return error instanceof Error ? error.name : 'no error';
  }
};

const refused = 'RequestError';

describe('coerce', () => {
  it('spells no more than half a million characters of a field, alone or in a list', () => {
    const half = 'Σ'.repeat(250_001);
    const policies = field.strings('', { spelling: 'policy-name' });
    expect(made(field.lowerCaseString(''), half + half) === refused).toBe(true);
    expect(made(policies, [half, half]) === refused).toBe(true);
    expect(() => coerceSpelled('f', policies, [half, half])).toThrow('f: expected at most 500000 characters');
    expect(made(policies, [half])).toEqual(['σ'.repeat(half.length)]);
    expect(made(field.string('', { spelling: 'policy-text', asWritten: true }), half + half)).toBe(half + half);
  });

  it('reads no texts that are too long for what they are to be', () => {
    const long = '1ns'.repeat(3_000_000);
    for (const kind of [field.duration, field.int, field.float]) expect(made(kind(''), long)).toBe(refused);
    expect(made(field.commaStrings(''), 'a'.repeat(1_000_001))).toBe(refused);
    expect(made(field.strings(''), long)).toEqual([long]);
  });

  it.each<[string, Field<unknown>, readonly (readonly [unknown, unknown])[]]>([
    [
      'string',
      field.string(''),
      [
        ['a', 'a'],
        [5, '5'],
        [1.5, '1.5'],
        [rawJson('12345678901234567890'), '12345678901234567890'],
        [rawJson('1e3'), '1e3'],
        [true, '1'],
        [false, '0'],
        [{}, refused],
        [['a'], refused],
      ],
    ],
    [
      'lower-case string',
      field.lowerCaseString(''),
      [
        ['AbÄ', 'abä'],
        [5, '5'],
      ],
    ],
    [
      'int',
      field.int(''),
      [
        [5, 5],
        ['5', 5],
        ['-5', -5],
        [' 7 ', 7],
        ['', 0],
        [true, 1],
        [5.9, refused],
        [0.5, refused],
        [rawJson('0.5'), refused],
        [rawJson('1.0'), 1],
        [2 ** 53, refused],
        ['1e3', refused],
        ['0x10', refused],
        ['5a', refused],
        [rawJson('12345678901234567890'), refused],
        [1e300, refused],
        [Number.NaN, refused],
        [[], refused],
        [{}, refused],
      ],
    ],
    [
      'float',
      field.float(''),
      [
        [1.5, 1.5],
        ['1.5', 1.5],
        ['x', refused],
        ['', 0],
        ['Infinity', refused],
      ],
    ],
    [
      'bool',
      field.bool(''),
      [
        [true, true],
        ['true', true],
        ['T', true],
        ['1', true],
        [1, true],
        [2, refused],
        [-1, refused],
        ['false', false],
        ['', false],
        [0, false],
        ['yes', refused],
        ['tRUE', refused],
        [[], refused],
      ],
    ],
    [
      'duration',
      field.duration(''),
      [
        [60, 60],
        [1.9, refused],
        [0.5, refused],
        [9_223_372_036, 9_223_372_036],
        [9_223_372_037, refused],
        [Number.MAX_SAFE_INTEGER, refused],
        [rawJson('1e400'), refused],
        [-9_223_372_037, refused],
        ['60', 60],
        ['1h30m', 5400],
        ['30d', 2_592_000],
        ['1.5h', 5400],
        ['', 0],
        ['-1s', refused],
        [-1, refused],
        ['soon', refused],
        ['1x', refused],
        ['9'.repeat(30), refused],
        [true, refused],
        [{}, refused],
      ],
    ],
    [
      'signed duration',
      field.signedDuration(''),
      [
        ['-1m', -60],
        [-5, -5],
        [-9_223_372_037, refused],
      ],
    ],
    [
      'comma strings',
      field.commaStrings(''),
      [
        [
          ['a', null],
          ['a', ''],
        ],
        ['a, b', ['a', 'b']],
        ['', []],
        [
          [' a', 'b,c', 5],
          ['a', 'b,c', '5'],
        ],
        [5, ['5']],
        [[{}], refused],
        [','.repeat(9999), Array.from({ length: 10_000 }, () => '')],
        [','.repeat(10_000), refused],
        [Array.from({ length: 10_001 }, () => 'a'), refused],
        [{}, []],
        [{ a: 1 }, refused],
      ],
    ],
    [
      'strings',
      field.strings(''),
      [
        ['a,b', ['a,b']],
        [
          ['a b', ' a\n'],
          ['a b', 'a'],
        ],
        ['a;\n', ['a;']],
      ],
    ],
    [
      'comma ints',
      field.commaInts(''),
      [
        ['1, 2', [1, 2]],
        [
          [1, '2'],
          [1, 2],
        ],
        ['1,x', refused],
      ],
    ],
    [
      'slice',
      field.slice(''),
      [
        [
          [1, {}],
          [1, {}],
        ],
        ['a', ['a']],
      ],
    ],
    [
      'map',
      field.map(''),
      [
        [{ a: 1 }, { a: 1 }],
        ['{"a":1}', { a: 1 }],
        ['', {}],
        ['[1]', refused],
        [`{"a":${'['.repeat(400)}${']'.repeat(400)}}`, refused],
        [`{"a":${'['.repeat(1_000_000)}`, refused],
        ['{"a":"[[[[\\"[[["}', { a: '[[[["[[[' }],
        ['x', refused],
        [[], {}],
        [[1], refused],
        [5, refused],
      ],
    ],
    [
      'key-values',
      field.keyValues(''),
      [
        [{ a: null }, { a: '' }],
        [[{ a: '' }, { b: 'x' }], { a: '', b: 'x' }],
        [
          { a: 1, b: true },
          { a: '1', b: '1' },
        ],
        ['a=b', { a: 'b' }],
        [['a=b', 'c=d=e'], { a: 'b', c: 'd=e' }],
        ['{"a":"b"}', { a: 'b' }],
        [{ a: {} }, refused],
        ['=b', refused],
        ['ab', refused],
      ],
    ],
    ['any', field.any(''), [[{ a: [1] }, { a: [1] }]]],
  ])('%s', (_, declared, cases) => {
    for (const [sent, want] of cases) expect([sent, made(declared, sent)]).toEqual([sent, want]);
  });

  it('reads times, as RFC 3339 and as seconds', () => {
    expect(made(field.time(''), '2026-01-02T03:04:05Z')).toBe(Date.UTC(2026, 0, 2, 3, 4, 5));
    expect(made(field.time(''), 1_700_000_000)).toBe(1_700_000_000_000);
    expect(made(field.time(''), 'tomorrow')).toBe(refused);
    // No form in RFC 3339: what shows it would fail.
    for (const odd of [-1, 1e15, 1e300, '9'.repeat(30), '0000-01-01T00:00:00Z', '1969-12-31T23:59:59Z'])
      expect([odd, made(field.time(''), odd)]).toEqual([odd, refused]);
    expect(made(field.time(''), '9999-12-31T23:59:59Z')).toBe(253_402_300_799_000);
  });

  it('names the field, what was expected and what came, but not the value', () => {
    expect(() => coerce('ttl', field.duration(''), 'hunter2')).toThrow(
      /"ttl": expected type 'duration', got a string that is not a duration such as "30s" or "768h"$/,
    );
    expect(() => coerce('ttl', field.duration(''), 'hunter2')).not.toThrow(/hunter2/);
  });

  it('makes maps without a prototype, whatever they hold', () => {
    const pairs = coerce('f', field.keyValues(''), ['__proto__=x', 'constructor=y']) as Record<string, string>;
    expect(Object.getPrototypeOf(pairs)).toBeNull();
    expect(Object.keys(pairs)).toEqual(['__proto__', 'constructor']);
    expect({}).not.toHaveProperty('x');
  });
});

describe('coerceFields', () => {
  const fields = {
    name: field.name(''),
    count: field.int('', { default: 3 }),
    policies: field.commaStrings('', { aliases: ['token_policies'] }),
  };

  it('takes path before body, defaults, and aliases', () => {
    const { values, warnings } = coerceFields(fields, { name: 'path' }, { name: 'body', token_policies: 'a,b' }, false);
    expect(values).toEqual(
      Object.assign(Object.create(null) as object, { name: 'path', count: 3, policies: ['a', 'b'] }),
    );
    expect(warnings).toEqual([
      "Endpoint replaced the value of these parameters with the values captured from the endpoint's path: [name]",
    ]);
  });

  it.each([
    ['string', field.string('', { default: 'a' }), ''],
    ['int', field.int('', { default: 3 }), 0],
    ['float', field.float('', { default: 3 }), 0],
    ['bool', field.bool('', { default: true }), false],
    ['comma-strings', field.commaStrings('', { default: ['a'] }), []],
    ['comma-ints', field.commaInts('', { default: [1] }), []],
    ['strings', field.strings('', { default: ['a'] }), []],
    ['slice', field.slice('', { default: ['a'] }), []],
    ['map', field.map('', { default: { a: 1 } }), {}],
    ['key-values', field.keyValues('', { default: { a: 'b' } }), {}],
    ['duration', field.duration('', { default: 30 }), 30],
    ['signed-duration', field.signedDuration(''), undefined],
    ['time', field.time(''), undefined],
  ])('reads null in a field of kind %s as Vault does', (_, declared, expected) => {
    expect(coerceFields({ x: declared }, {}, { x: null }, false).values.x).toEqual(expected);
  });

  it.each([
    [{ typo: 'a' }, true],
    [{ typo: false }, true],
    [{ typo: null, other: '', list: [], map: {} }, false],
    [{ name: 'path' }, false],
    [{ count: 1 }, false],
  ])('says whether %j holds a value that is dropped', (data, expected) => {
    expect(coerceFields(fields, { name: 'path' }, data, false).dropsInput).toBe(expected);
  });

  it('takes the default and the zero value of a field that cannot work', () => {
    const declared = { a: field.bool('', { default: true, rejected: 'no' }), b: field.strings('', { rejected: 'no' }) };
    expect(coerceFields(declared, {}, { a: true, b: '' }, false).warnings).toEqual([]);
    expect(() => coerceFields(declared, {}, { a: false }, false)).toThrow('"a" is not supported: no');
    expect(() => coerceFields(declared, {}, { b: 'x' }, false)).toThrow('"b" is not supported: no');
  });

  it('warns of fields that nobody declared, sorted, unless all are taken', () => {
    expect(coerceFields(fields, {}, { z: 1, b: 2, toString: 3 }, false).warnings).toEqual([
      'Endpoint ignored these unrecognized parameters: [b toString z]',
    ]);
    expect(coerceFields(fields, {}, { z: 1 }, true).warnings).toEqual([]);
  });

  it('names some of very many fields that nobody declared', () => {
    const many = Object.fromEntries(Array.from({ length: 240_000 }, (_, at) => [`n${String(at)}`, 0]));
    const [warning = ''] = coerceFields(fields, {}, many, false).warnings;
    expect(warning.split(' ')).toHaveLength(105);
  });

  it('gives handlers the one spelling, or what was sent to who shows it so', () => {
    const spelled = {
      user: field.lowerCaseString('User.'),
      shown: field.string('Name.', { spelling: 'folded', asWritten: true }),
      policies: field.commaStrings('Policies.', { spelling: 'policy-name' }),
    };
    const { values } = coerceFields(spelled, {}, { user: 'CAFE\u0301', shown: 'Ann', policies: 'A, B\u200b' }, false);
    expect({ ...values }).toEqual({ user: 'café', shown: 'Ann', policies: ['a', 'b'] });
    expect(coerceSpelled('shown', spelled.shown, 'Ann')).toBe('ann');
  });

  it('refuses keys that bring a curve of their own, wherever handlers may read one', () => {
    const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256', paramEncoding: 'explicit' });
    const pem = String(publicKey.export({ type: 'spki', format: 'pem' }));
    const refusal = 'pem: keys with explicit curve parameters are not supported: use a named curve, such as P-256';
    expect(() => coerce('pem', field.string(''), pem)).toThrow(refusal);
    expect(() => coerce('pem', field.commaStrings(''), [pem])).toThrow(refusal);
    expect(() => coerce('pem', field.slice(''), [{ jwks_ca_pem: pem }])).toThrow(refusal);
    expect(() => coerce('pem', field.string(''), '-----BEGIN '.repeat(100_000))).toThrow('at most 1000000 characters');
    // What people keep is theirs.
    expect(coerce('data', field.map(''), { pem })).toEqual({ pem });
  });

  it('refuses private keys that OpenSSL computes with while it reads them', () => {
    const dsa = der.sequence(der.integer(0), der.sequence(der.objectId('1.2.840.10040.4.1')), der.octets());
    const pem = `-----BEGIN PRIVATE KEY-----\n${dsa.toString('base64')}\n-----END PRIVATE KEY-----\n`;
    expect(() => coerce('pem', field.string(''), pem)).toThrow('pem: expected PEM that holds only a private key');
    expect(() => coerce('pem', field.commaStrings(''), [pem])).toThrow(
      'pem: expected PEM that holds only a private key',
    );
  });

  it('takes nothing from prototypes', () => {
    const inherited = Object.create({ count: 9 }) as Record<string, unknown>;
    expect(coerceFields(fields, {}, inherited, false).values.count).toBe(3);
    expect(coerceFields({ toString: field.string('') }, {}, {}, false).values.toString).toBeUndefined();
  });
});
