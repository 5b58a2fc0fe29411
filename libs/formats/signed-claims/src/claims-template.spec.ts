import type { EntityView } from '@coffer/sdk';
import { checkTemplate, fillClaims } from './claims-template.ts';

const RULES = { reserved: ['sub', 'iss'] };
const NOW_MS = 1_700_000_000_999;

const ann = (more: Partial<EntityView> = {}): EntityView => ({
  id: 'e-1',
  name: 'ann "the\\best"',
  metadata: { team: 'blue', 'a.b': 'dotted' },
  aliases: [{ id: 'a-1', mountAccessor: 'up_1', name: 'ann', metadata: { m: '1' }, customMetadata: { c: '2' } }],
  groups: [
    { id: 'g-1', name: 'devs', metadata: {} },
    { id: 'g-2', name: 'ops', metadata: {} },
  ],
  policies: [],
  ...more,
});

describe('templates of claims', () => {
  it.each<[string, unknown]>([
    ['identity.entity.id', 'e-1'],
    ['identity.entity.name', 'ann "the\\best"'],
    ['identity.entity.metadata', { team: 'blue', 'a.b': 'dotted' }],
    ['identity.entity.metadata.a.b', 'dotted'],
    ['identity.entity.metadata.none', ''],
    ['identity.entity.metadata.constructor', ''],
    ['identity.entity.groups.names', ['devs', 'ops']],
    ['identity.entity.groups.ids', ['g-1', 'g-2']],
    ['identity.entity.aliases.up_1.name', 'ann'],
    ['identity.entity.aliases.up_1.id', 'a-1'],
    ['identity.entity.aliases.up_1.metadata.m', '1'],
    ['identity.entity.aliases.up_1.custom_metadata', { c: '2' }],
    ['identity.entity.aliases.up_1.custom_metadata.c', '2'],
    ['identity.entity.aliases.other.name', ''],
    ['identity.entity.aliases.other.metadata', {}],
    ['time.now', 1_700_000_000],
    ['time.now.plus.1h', 1_700_003_600],
    ['time.now.minus.60s', 1_699_999_940],
  ])('fill %s', (expression, value) => {
    checkTemplate(`{"x": {{ ${expression} }} }`, RULES);
    expect(fillClaims(`{"x": {{${expression}}}}`, RULES, ann(), NOW_MS)).toEqual({ x: value });
  });

  it('let no value take the place of what the server says', () => {
    const template = '{ {{identity.entity.name}}: 1, "own": 2 }';
    expect(fillClaims(template, RULES, ann({ name: 'sub' }), NOW_MS)).toEqual({ own: 2 });
    expect(fillClaims(template, RULES, ann({ name: '{{time.now}}' }), NOW_MS)).toEqual({ '{{time.now}}': 1, own: 2 });
  });

  it('are refused where they would take long to read', () => {
    expect(() => checkTemplate(`{"a":[${'[],'.repeat(30_000)}1]}`, RULES)).toThrow('at most 50000 members');
  });

  it('make no claims without end, whatever one placeholder stands for', () => {
    const metadata = Object.fromEntries(Array.from({ length: 60 }, (_, at) => [`k${String(at)}`, 'x'.repeat(500)]));
    const template = `{"a": [${Array.from({ length: 4 }, () => '{{identity.entity.metadata}}').join()}]}`;
    checkTemplate(template, RULES);
    expect(fillClaims(template, RULES, ann(), NOW_MS)).toHaveProperty('a');
    expect(() => fillClaims(template, RULES, ann({ metadata }), NOW_MS)).toThrow('at most 100000 characters');
  });

  it.each([
    ['{broken', 'error parsing template JSON'],
    ['{"x": {{identity.entity.nope}}}', 'unknown parameter "{{identity.entity.nope}}"'],
    ['{"x": {{identity.groups.names.devs.id}}}', 'unknown parameter'],
    ['{"x": {{time.now.plus.soon}}}', 'unknown parameter'],
    ['{"x": "{{identity.entity.name}}"}', 'error parsing template JSON: {{…}} expands to a complete JSON value'],
    [
      '{"x": "{{identity.entity.name}}@example.com"}',
      'error parsing template JSON: {{…}} expands to a complete JSON value',
    ],
    ['{"x": {{identity.entity.name}', 'error parsing template JSON'],
    ['[1]', 'expected an object'],
    ['{"iss": 1}', 'top level key "iss" not allowed'],
  ])('are refused where they give no claims: %s', (template, text) => {
    expect(() => checkTemplate(template, RULES)).toThrow(text);
  });
});
