import { droppedVersions, kvPath, kvValues, mergeTags } from './kv-secret.ts';

describe('kvPath', () => {
  it.each(['', '/', '..', '../../sys/x', 'a/./b', 'a//b', 'a\n', '\u001b[2J', 'a\u009b', 'a\u202e', '\ud800'])(
    'rejects %j',
    (name) => {
      expect(() => kvPath(name)).toThrow('the path has');
    },
  );

  it('removes only the outer slashes', () => {
    expect(kvPath('/prod/a..b?#%2e é/')).toBe('prod/a..b?#%2e é');
  });
});

describe('kvValues', () => {
  it.each(['{"n":12345678901234567890,"a":[1.50]}', '{"__proto__":"x"}', '{"dir":"c:\\\\udata"}'])(
    'keeps the object %s',
    (text) => {
      expect(JSON.stringify(kvValues(text))).toBe(text);
    },
  );

  it.each(['', ' a\r\n', '0123', '1e999', 'null', '[1]', '{}', '{"a":', '{"a":1,"a":2}', '{"a":{"\\ud800":1}}'])(
    'keeps %j as text',
    (value) => {
      expect(kvValues(value)).toEqual({ value });
    },
  );

  it('encodes bytes, and rejects invalid Unicode', () => {
    expect(kvValues(Uint8Array.of(0, 255))).toEqual({ value_base64: 'AP8=' });
    expect(() => kvValues('\ud800')).toThrow('invalid Unicode');
  });
});

describe('mergeTags', () => {
  it('warns of each tag that KV would reject', () => {
    const valid = { ['k'.repeat(128)]: 'é'.repeat(256) };
    const invalid = { empty: '', long: 'é'.repeat(257), line: 'a\n', ['k'.repeat(129)]: 'x' };
    expect(mergeTags({}, { ...valid, ...invalid }, false)).toMatchObject({ metadata: valid, warnings: { length: 4 } });
    const full = Object.fromEntries(Array.from({ length: 64 }, (_, index) => [index, 'x']));
    expect(mergeTags(full, { 0: 'x', more: 'x' }, false).warnings).toEqual([expect.stringContaining('"more"')]);
  });

  it.each([
    [false, 'old', 1],
    [true, 'new', 0],
  ])('with overwrite %s keeps the %s value', (overwrite, a, length) => {
    expect(mergeTags({ a: 'old', b: 'own' }, { a: 'new' }, overwrite)).toMatchObject({
      metadata: { a, b: 'own' },
      warnings: { length },
    });
  });
});

it.each([
  [2, { versionsMax: 3, versions: [1, 2] }, undefined],
  [3, { versionsMax: 3, versions: [2, 3] }, undefined],
  [3, { versionsMax: 3, versions: [1, 2, 3] }, /^max_versions=3 permanently removes version 1$/],
  [3, { versionsMax: 1, versions: [2, 3] }, /versions 2, 3, so the value that is overwritten cannot be restored$/],
  [1, undefined, /^max_versions may /],
])('names what a write after version %i drops from %j', (current, history, warning) => {
  expect(droppedVersions(current, history)).toEqual(warning ? [expect.stringMatching(warning)] : []);
});
