import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { GoTemplate } from './go-template.ts';
import { toBytesText } from './bytes-text.ts';
import type { Value } from './value.ts';

interface Vector {
  readonly template: string;
  /** In base64. Without it Go refuses the template, or fails. */
  readonly text?: string;
}

const { data, vectors } = JSON.parse(readFileSync(join(import.meta.dirname, '../testdata/vectors.json'), 'utf8')) as {
  readonly data: unknown;
  readonly vectors: readonly Vector[];
};

/** JSON as a program in Go holds it, with whole numbers as `int`. */
function goValue(value: unknown): Value {
  if (typeof value === 'string') return toBytesText(value);
  if (typeof value === 'number') return Number.isSafeInteger(value) ? BigInt(value) : value;
  if (typeof value !== 'object' || value === null) return value as boolean | null;
  if (Array.isArray(value)) return value.map(goValue);
  return new Map(Object.entries(value).map(([key, member]) => [toBytesText(key), goValue(member)]));
}

const dot = goValue(data);

describe('templates of Go', () => {
  it('make what Go makes of them', () => {
    expect(vectors.length).toBeGreaterThan(400);
    const differing = vectors.filter(({ template, text }) => {
      try {
        return Buffer.from(new GoTemplate(template).run(dot), 'latin1').toString('base64') !== text;
      } catch (error) {
        return text !== undefined || (error as Error).name !== 'TemplateError';
      }
    });
    expect(differing).toEqual([]);
  });

  it.each([
    ['a\n  {{ if .s }}\n', 'my.tpl:3:1: unexpected end of the template: {{end}} is missing'],
    ['{{ nope }}', 'my.tpl:1:4: function "nope" not defined'],
    ['é {{ .n.x }}', "my.tpl:1:6: can't evaluate field x in type int, at <.n.x>"],
    ['x\n{{ index .l 99 }}', 'my.tpl:2:4: error calling index: index out of range: 99, at <index>'],
    ['{{ "open }}', 'my.tpl:1:4: unterminated quoted string'],
  ])('name the place of a mistake: %j', (text, message) => {
    expect(() => new GoTemplate(text, { name: 'my.tpl' }).run(dot)).toThrow(message);
  });

  it('take other delimiters, and templates of their own', () => {
    const template = new GoTemplate('<<define "x">>(<<.>>)<<end>>{{<<template "x" .n>>', { left: '<<', right: '>>' });
    expect(template.run(dot)).toBe('{{(42)');
    expect(template.run('a', {}, 'x')).toBe('(a)');
  });

  it('refuse missing keys where they are told to', () => {
    expect(new GoTemplate('{{ .missing }}').run(dot)).toBe('<no value>');
    expect(() => new GoTemplate('{{ .missing }}').run(dot, { missingKey: 'error' })).toThrow(
      'map has no entry for key "missing"',
    );
  });

  it('keep bytes that are no text', () => {
    expect(new GoTemplate('{{ slice .bytes 1 3 }}').run(new Map([['bytes', '\x00\xff\xfe\x01']]))).toBe('\xff\xfe');
  });
});
