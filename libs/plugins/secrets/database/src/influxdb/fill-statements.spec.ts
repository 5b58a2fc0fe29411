import { fillStatements } from './fill-statements.ts';

const values = { username: `a"b`, password: `p'\\\n{{username}}`, plain: 'v_1' };

describe('statements of InfluxQL', () => {
  it.each([
    [`"x_{{username}}" '{{password}}'`, `"x_a\\"b" 'p\\'\\\\\\n{{username}}'`],
    [`'it\\'s {{username}}' {{plain}} {{other}}`, `'it\\'s a\\"b' v_1 {{other}}`],
    [
      `-- it's {{password}}\n{{plain}} /* " {{password}} */ {{plain}}`,
      `-- it's {{password}}\nv_1 /* " {{password}} */ v_1`,
    ],
  ])('%s get values that end no text', (written, filled) => {
    expect(fillStatements([written], values)).toBe(filled);
  });

  it('are one query, also behind a comment', () => {
    expect(fillStatements(['a -- b', 'c'], values)).toBe('a -- b\n;c');
  });

  it('refuse a value that needs quotation marks, and texts without end', () => {
    expect(() => fillStatements(['DROP USER {{username}}'], values)).toThrow('{{username}} must be quoted');
    expect(() => fillStatements(['"{{long}}"'.repeat(200)], { long: 'x'.repeat(1000) })).toThrow('statements:');
  });
});
