import { isRawJson, jsonObjectIn, parseExactJson } from './exact-json.ts';

describe('parseExactJson', () => {
  it('keeps keys apart that differ only in an escape, which Node 26.7 confuses', () => {
    const texts = ['a\\', 'a"', 'a\n'].map((key) => `{"escaped":1,${JSON.stringify(key)}:2}`);
    expect(texts.map((text) => JSON.stringify(parseExactJson(text)))).toEqual(texts);
  });

  it.each(['12345678901234567890', '9007199254740993', '1.50', '1e3', '-0', '-0.0', '1E400', '-1234567890123456789'])(
    'keeps the number %s, wherever it stands',
    (number) => {
      for (const text of [number, `[${number}]`, `[1,${number}]`, `{"a":${number},"b":{"c":[${number}]}}`])
        expect(JSON.stringify(parseExactJson(text))).toBe(text);
      expect(parseExactJson(` { "a" : \n ${number} }`)).toEqual({ a: parseExactJson(number) });
      expect(isRawJson(parseExactJson(number))).toBe(true);
    },
  );

  it('makes numbers of those that JavaScript writes as they were', () => {
    const text = '{"a":[0,-12,0.1,-0.5,9007199254740991],"b":"1.50","c":",12345678901234567890"}';
    expect(parseExactJson(text)).toEqual({
      a: [0, -12, 0.1, -0.5, 9007199254740991],
      b: '1.50',
      c: ',12345678901234567890',
    });
    for (const value of [1, '1.50', null, {}, []]) expect(isRawJson(value)).toBe(false);
  });

  it('looks for them in linear time', () => {
    for (const part of [' ', ',', ', ', ',1', '1', ',-'])
      expect(() => parseExactJson(`"${part.repeat(1_000_000)}`)).toThrow(SyntaxError);
  });

  it('takes the numbers for what a reviver would, wherever they stand', () => {
    const keepExact = (_: string, value: unknown, context?: { readonly source?: string }): unknown =>
      typeof value === 'number' && String(value) !== context?.source ? parseExactJson(context?.source ?? '') : value;
    const numbers = [
      '0',
      '-0',
      '1.5',
      '0.5',
      '-0.5',
      '1.0',
      '2.50',
      '7e2',
      '1E400',
      '123456789012345',
      '1234567890123456',
    ];
    const others = ['"a"', '"1.0"', '"\\"1.0,"', '"\\\\"', 'null', 'true', '""', '"\\u0031.0"'];
    let state = 7;
    // A linear congruential generator (Numerical Recipes, section 7.1).
    const random = (): number => (state = (state * 1664525 + 1013904223) % 2 ** 32) / 2 ** 32;
    const pick = (list: readonly string[]): string => list[Math.floor(random() * list.length)] ?? '';
    const value = (depth: number): string => {
      const members = Array.from({ length: Math.floor(random() * 5) }, () =>
        depth > 0 ? value(depth - 1) : pick(numbers),
      );
      const kind = random();
      if (kind < 0.3) return `[${members.join(', ')}]`;
      if (kind < 0.6)
        return `{${members.map((member) => `${pick(['"b"', '"__proto__"', '"1.0"', '"7"'])}:${member}`).join()}}`;
      return pick(kind < 0.9 ? numbers : others);
    };
    for (let count = 0; count < 2000; count++) {
      const text = value(3);
      expect(JSON.stringify(parseExactJson(text, true))).toBe(
        JSON.stringify(JSON.parse(text, keepExact as (key: string, value: unknown) => unknown)),
      );
    }
  });

  it.each(['[1.5.5]', '[01.50]', '[1.50', '1.0-5', '[1.0,}', '{"a":1.0 "b":2}', '-', '[+1.0]', '[.5]', '[1.]', '"1.0'])(
    'refuses %s as JSON.parse does',
    (text) => {
      const refusal = (parse: () => unknown): unknown => {
        try {
          return parse();
        } catch (error) {
          return error;
        }
      };
      expect(refusal(() => parseExactJson(text, true))).toEqual(refusal(() => JSON.parse(text)));
    },
  );

  it('makes many such numbers no weapon: no function is called for each member', () => {
    const parse = JSON.parse;
    const revivers: unknown[] = [];
    JSON.parse = (text: string, reviver?: Parameters<typeof parse>[1]): unknown => {
      revivers.push(reviver);
      return parse(text, reviver);
    };
    try {
      expect(parseExactJson('[1.0,1.0]')).toHaveLength(2);
    } finally {
      JSON.parse = parse;
    }
    expect(revivers).toEqual([undefined]);
  });
});

describe('jsonObjectIn', () => {
  it('gives the members of an object, with its numbers as they are', () => {
    expect(JSON.stringify(jsonObjectIn('{"a":1.50,"b":[]}'))).toBe('{"a":1.50,"b":[]}');
  });

  it.each(['', '<html>', '{"a":', '[]', 'null', '"a"', '1', '1.50'])('finds none in %j', (text) => {
    expect(jsonObjectIn(text)).toBeUndefined();
  });
});
