import { changedFields } from '../api/conflict.ts';
import type { FieldSchema } from './api-document.ts';
import { changesOf, draftText, textsOf, writeOf } from './draft.ts';
import type { Draft } from './draft.ts';
import { nameProblem } from './layouts/object-kind.ts';
import type { ObjectKind } from './layouts/object-kind.ts';
import { BLOCK_END, groupsOf } from './setting.ts';

const SCHEMAS: Readonly<Record<string, FieldSchema>> = {
  token_ttl: { type: 'string', format: 'duration' },
  uris: { type: 'array', items: { type: 'string' } },
  statements: { type: 'array', items: { type: 'string' }, 'x-vault-displayAttrs': { editType: 'textarea' } },
  port: { type: 'integer' },
  claims: { type: 'object' },
  password: { type: 'string', 'x-vault-displayAttrs': { sensitive: true } },
};
const kind: ObjectKind = { path: 'config', title: '', noun: '', groups: { Main: ['port'] }, resend: [] };
const fields = Object.entries(SCHEMAS).map(([name, schema]) => ({ name, schema, isRequired: false }));
const settings = groupsOf(fields, kind).flatMap((group) => group.settings);
const stored = {
  token_ttl: 5400,
  uris: ['a'],
  statements: ['x;\ny', 'z'],
  port: 1,
  claims: null,
  old: 2,
  status: 'ok',
};
const draft = (edits: Readonly<Record<string, string>>): Draft => ({
  stored,
  texts: new Map(
    Object.entries({ ...textsOf(stored, settings, kind), ...edits }).map(([name, text = '']) => [name, text]),
  ),
});
const written = (edits: Readonly<Record<string, string>>): unknown => writeOf(draft(edits), settings, kind, false);

describe('a draft', () => {
  it('starts from the stored values, and has an input for every field', () => {
    expect(settings.map((setting) => [setting.label, draftText(draft({}), setting)])).toEqual([
      ['Port', '1'],
      ['Token TTL', '90m'],
      ['URIs', 'a'],
      ['Statements', `x;\ny${BLOCK_END}z`],
      ['Claims', ''],
      ['Password', ''],
    ]);
  });

  it('writes only what changed, and clears what was emptied', () => {
    expect(written({ port: '1', token_ttl: '', uris: ' a,b \n\nc', statements: `x${BLOCK_END}z${BLOCK_END}` })).toEqual(
      {
        token_ttl: 0,
        uris: ['a', 'b', 'c'],
        statements: ['x', 'z'],
      },
    );
  });

  it('repeats stored values, also those without an input, where a write replaces the object', () => {
    const replacing: ObjectKind = { ...kind, resend: 'all', readOnly: ['status'] };
    const { token_ttl, uris, statements } = stored;
    expect(writeOf(draft({ port: '2' }), settings, replacing, true)).toEqual({
      ...{ token_ttl, uris, statements, port: 2, old: 2, keep_stored_secrets: true },
    });
  });

  it('keeps a DN as one item, and previews it as one', () => {
    const edits = { uris: 'a, b\ncn=ops,dc=example' };
    expect(written(edits)).toEqual({ uris: ['a', 'b', 'cn=ops,dc=example'] });
    expect(changesOf(draft(edits), settings)).toMatchObject([{ after: 'a, b, "cn=ops,dc=example"' }]);
  });

  it('names the setting that cannot be read', () => {
    expect(() => written({ port: '1x' })).toThrow('Port: expected a number');
    expect(() => written({ claims: '{' })).toThrow('Claims: expected JSON');
    expect(() => written({ claims: '{"a":1,"a":2}' })).toThrow('Claims: a key is defined twice');
  });

  it('previews a secret without its value', () => {
    expect(changesOf(draft({ password: 'pw' }), settings)).toEqual([
      { label: 'Password', before: '(hidden)', after: '(new value)' },
    ]);
    expect(written({ password: '' })).toEqual({ password: '' });
  });

  it('notices a change to a field without an input only if a write repeats that field', () => {
    const theirs = { ...stored, port: 9, old: 3, status: 'failed' };
    const noticed = (of: ObjectKind) => changedFields(textsOf(stored, settings, of), textsOf(theirs, settings, of));
    expect(noticed(kind)).toEqual(['port']);
    expect(noticed({ ...kind, resend: 'all', readOnly: ['status'] })).toEqual(['port', 'old']);
  });

  it('recreates a deleted object with its former values', () => {
    const next = { ...draft({ port: '2' }), stored: undefined };
    expect(writeOf(next, settings, kind, false)).toMatchObject({ port: 2, token_ttl: '90m', uris: ['a'] });
  });

  it.each(['', '..', 'a/role-id'])('cannot be named "%s"', (name) => {
    expect(nameProblem(kind, name)).toMatch(/^Name: /);
  });
});
