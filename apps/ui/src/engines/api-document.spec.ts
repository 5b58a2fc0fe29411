import { bodyOf, filledPath, resourcesOf } from './api-document.ts';
import type { ApiDocument } from './api-document.ts';

const body = { requestBody: { content: { 'application/json': { schema: { $ref: '#/components/schemas/Role' } } } } };
const document: ApiDocument = {
  paths: {
    '/database/roles/{name}': {
      description: 'Roles.',
      parameters: [{ name: 'name' }],
      get: {},
      post: body,
      delete: {},
    },
    '/database/roles': { get: { parameters: [{ name: 'list', required: true }] } },
    '/databases/x': { get: {} },
  },
  components: {
    schemas: {
      Role: {
        properties: {
          ttl: { type: 'string' },
          old: { deprecated: true },
          statements: { type: 'array' },
          on: { type: 'boolean' },
          more: { type: 'object' },
          count: { type: 'integer' },
          any: { description: 'A map.' },
        },
        required: ['statements'],
      },
    },
  },
};

it('tells what there is in a mount, and which fields it has', () => {
  const [role, roles, ...others] = resourcesOf(document, 'database/');
  expect(others).toEqual([]);
  expect(role).toMatchObject({
    template: 'roles/{name}',
    canRead: true,
    canList: false,
    canWrite: true,
    canDelete: true,
  });
  expect(role?.fields.map(({ name, isRequired }) => `${name} ${String(isRequired)}`)).toEqual([
    'statements true',
    'ttl false',
    'on false',
    'more false',
    'count false',
    'any false',
  ]);
  expect(roles).toMatchObject({ canRead: false, canList: true, canWrite: false });
});

it('fills paths and bodies with what was typed', () => {
  expect(filledPath('roles/{name}/x', new Map([['name', 'a/b']]))).toBe('roles/a/b/x');
  expect(filledPath('roles/{name}', new Map())).toBeUndefined();
  const fields = resourcesOf(document, 'database/')[0]?.fields ?? [];
  const typed = new Map(
    Object.entries({ ttl: '', statements: 'a, b\nc', on: 'false', more: '{"a":1}', count: '5', any: '[{}]' }),
  );
  expect(bodyOf(fields, typed)).toEqual({
    statements: ['a', 'b', 'c'],
    on: false,
    more: { a: 1 },
    count: 5,
    any: [{}],
  });
  expect(() => bodyOf(fields, new Map([['more', '{']]))).toThrow('more: expected JSON');
  const count = { name: 'count', schema: { type: 'integer' }, isRequired: false } as const;
  expect(() => bodyOf([count], new Map([['count', '1O']]))).toThrow('count: expected a number');
});

it('takes a text apart only where each line is one', () => {
  const schema = { type: 'array', 'x-vault-displayAttrs': { editType: 'textarea' } } as const;
  const text =
    'CREATE ROLE "{{name}}"\n  VALID UNTIL \'{{expiration}}\';\nGRANT SELECT, INSERT ON orders TO "{{name}}"';
  const typed = new Map([['statements', text]]);
  expect(bodyOf([{ name: 'statements', schema, isRequired: true }], typed)).toEqual({ statements: text });
});
