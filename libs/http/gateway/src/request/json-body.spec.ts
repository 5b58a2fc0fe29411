import { jest } from '@jest/globals';
import { parseJsonBody } from './json-body.ts';

const parse = (text: string, limits?: { depthMax: number; membersMax: number }): Record<string, unknown> =>
  parseJsonBody(Buffer.from(text), limits) as Record<string, unknown>;

describe('a body in JSON', () => {
  it('is an object or nothing', () => {
    expect({ ...parse('{"a":{"b":[1,"x",null,true]}}') }).toEqual({ a: { b: [1, 'x', null, true] } });
    for (const nothing of ['', '  \n', 'null']) expect(Object.keys(parse(nothing))).toEqual([]);
    for (const other of ['[1]', '"text"', '1', 'true', '12345678901234567890'])
      expect(() => parse(other)).toThrow(/expected an object/);
  });

  it.each(['12345678901234567890', '1.50', '1e3', '-0', '-0.0', '1E400', '0.1', '-12', '9007199254740993'])(
    'keeps the number %s as it was sent, wherever it stands',
    (number) => {
      const text = `{"a":${number},"b":[${number},{"c":${number}}],"d":"1.50"}`;
      expect(JSON.stringify(parse(text))).toBe(text);
    },
  );

  it('holds no halves of surrogate pairs: two names could become one where they are stored', () => {
    const text = String.raw`{"\ud800":"a\udfffb","c":["\uDBFF",{"x\udc00":1e3}],"d":"\ud83d\ude00","e":"\\ud800"}`;
    expect(JSON.stringify(parse(text))).toBe(
      String.raw`{"\ufffd":"a\ufffdb","c":["\ufffd",{"x\ufffd":1e3}],"d":"\ud83d\ude00","e":"\\ud800"}`.replaceAll(
        /(?<!\\)((?:\\u[0-9a-f]{4})+)/g,
        (escapes) => JSON.parse(`"${escapes}"`) as string,
      ),
    );
    expect(Object.keys(parse(String.raw`{"__proto__":"\ud800"}`))).toEqual(['__proto__']);
  });

  it('has few names that are too long to be hashed, and any number of such values', () => {
    const long = (count: number): string[] => Array.from({ length: count }, (_, at) => `${'k'.repeat(17_000)}${at}`);
    const named = (count: number): string =>
      `{${long(count)
        .map((name) => `"${name}" :1`)
        .join()}}`;
    expect(Object.keys(parse(named(16))).length).toBe(16);
    expect(() => parse(named(17))).toThrow('more than 16 names of over 16000 bytes');
    expect(Object.keys(parse(JSON.stringify({ ...long(40) }))).length).toBe(40);
  });

  it('begins no search for each escaped quote', () => {
    const text = JSON.stringify({ a: '"'.repeat(32_000), b: 1.5 });
    const searches = [jest.spyOn(Buffer.prototype, 'indexOf'), jest.spyOn(String.prototype, 'indexOf')];
    const { a } = parse(text);
    const counts = searches.map(({ mock }) => mock.calls.length);
    jest.restoreAllMocks();
    expect(a).toBe('"'.repeat(32_000));
    for (const count of counts) expect(count).toBeLessThan(1100);
  });

  it('finds the end of a text wherever its escapes stand', () => {
    for (const run of ['"', '\\', '\\"', '"\\', '\\\\\\"'])
      for (let before = 0; before < 140; before++) {
        const text = JSON.stringify({ a: `${'x'.repeat(before)}${run.repeat(40)},1.0,[[[`, b: run, c: 1.5 });
        expect(JSON.stringify(parse(text, { depthMax: 1, membersMax: 6 }))).toBe(text);
      }
  });

  it('takes the last of double keys', () => {
    expect(parse('{"a":1,"a":2}')).toMatchObject({ a: 2 });
  });

  it.each(['{"__proto__":{"admin":true},"b":1}', '{"__proto__":{"admin":true},"b":1.50}'])(
    'takes __proto__ for a name like any other',
    (text) => {
      const data = parse(text);
      expect(Object.keys(data)).toEqual(['__proto__', 'b']);
      expect(data['admin']).toBeUndefined();
      expect(({} as Record<string, unknown>)['admin']).toBeUndefined();
    },
  );

  it('is bounded in depth before it is parsed', () => {
    const nested = (depth: number): string => `${'{"a":'.repeat(depth - 1)}{}${'}'.repeat(depth - 1)}`;
    expect(() => parse(nested(5), { depthMax: 5, membersMax: 100 })).not.toThrow();
    expect(() => parse(nested(6), { depthMax: 5, membersMax: 100 })).toThrow(/more than 5 levels/);
    expect(() => parse(`{"a":${'['.repeat(100_000)}`)).toThrow(/levels of nesting/);
    // brackets in texts nest nothing
    expect(() => parse(JSON.stringify({ a: '[{\\"'.repeat(1000) }))).not.toThrow();
  });

  it.each(['1.0', '1.5e3', '12345678901234567890', '-0', '0.1234567890123456789'])(
    'counts %s as four members, since it takes as long',
    (number) => {
      const list = (length: number): string => `{"a":[${Array(length).fill(number).join()}]}`;
      const limits = { depthMax: 5, membersMax: 100 };
      expect(() => parse(list(24), limits)).not.toThrow();
      expect(() => parse(list(25), limits)).toThrow(/more than 100 members \(a number with a fraction/);
    },
  );

  it('is bounded in members before it is parsed', () => {
    const list = (count: number): string => `{"a":[${Array.from({ length: count }, () => '1').join(',')}]}`;
    expect(() => parse(list(90), { depthMax: 5, membersMax: 100 })).not.toThrow();
    expect(() => parse(list(300), { depthMax: 5, membersMax: 100 })).toThrow(/more than 100 members/);
    // Commas in texts part nothing, wherever the text seems to end.
    for (const length of [0, 10, 63, 64, 65, 66, 200])
      for (const end of ['', '\\', '\\\\', '"', '\\"', '"\\'])
        expect(() =>
          parse(JSON.stringify({ a: `${'x'.repeat(length)}${end}${','.repeat(200)}${end}`, b: 1 }), {
            depthMax: 5,
            membersMax: 2,
          }),
        ).not.toThrow();
  });

  it.each([
    '{"password":"hunter2"',
    '{"a":hunter2}',
    '{"a":1}hunter2',
    '{"a":"hunter2\n"}',
    '\ufeff\ufeff{"hunter2":1}',
    '{"a":01.5}',
  ])('is refused without being quoted: %j', (text) => {
    let told: unknown;
    try {
      parse(text);
    } catch (error) {
      told = error;
    }
    expect(told).toMatchObject({ code: 'bad-request', message: 'failed to decode JSON input: invalid JSON' });
    expect((told as Error).cause).toBeUndefined();
  });

  it('may come after white space and a byte order mark, as scripts on Windows send it', () => {
    for (const before of ['\ufeff', '\r\n\t ', '\ufeff\r\n']) expect(parse(`${before}{"a":1}`)).toMatchObject({ a: 1 });
  });

  it('is refused in invalid UTF-8', () => {
    expect(() => parseJsonBody(Buffer.from([0x7b, 0x22, 0xff, 0x22, 0x3a, 0x31, 0x7d]))).toThrow(/invalid UTF-8/);
  });
});
