import { definePath, field, listResponse, returns, schema } from '@coffer/sdk';
import type { PathDeclaration, PathSpec, Response } from '@coffer/sdk';
import { openApiJson } from './openapi-json.ts';

const common = { fields: {}, help: { synopsis: 'A path.' } };
const operation = { summary: 'Do', handler: () => undefined };
const response = returns.data({
  count: schema.int('How many.'),
  state: schema.enum('Its state.', ['on']).nullable().optional(),
});
const ref = (name: string) => ({ $ref: `#/components/schemas/${name}` });
const json = (body: object) => ({ description: 'OK', content: { 'application/json': { schema: body } } });

async function documentOf(path: PathDeclaration<unknown>) {
  const sources = ['a/', 'b/'].map((prefix) => ({ prefix, tag: 'secrets' as const, paths: [path] }));
  const { paths, components } = JSON.parse(String(await openApiJson('1', sources)));
  return { item: paths['/a/x'], second: paths['/b/x'], schemas: components.schemas };
}

describe('a declared response', () => {
  it('is one schema in the envelope, for all mounts', async () => {
    const { item, second, schemas } = await documentOf(
      definePath('x', { ...common, read: { ...operation, response } }),
    );
    for (const { get } of [item, second]) expect(get.responses[200]).toEqual(json(ref('AReadXResult')));
    expect(Object.keys(schemas)).toEqual(['AReadXResult', 'Envelope']);
    const data = {
      required: ['count'],
      properties: { count: { type: 'integer' }, state: { enum: ['on', null], nullable: true } },
    };
    expect(schemas.AReadXResult).toMatchObject({ allOf: [ref('Envelope'), { properties: { data } }] });
  });

  it('is told apart from the list that shares its GET', async () => {
    const list = { summary: 'List', response: returns.keys, handler: () => listResponse(['a']) };
    const { item } = await documentOf(definePath('x', { ...common, read: { ...operation, response }, list }));
    expect(item.get.responses[200]).toEqual(json({ anyOf: [ref('AReadXResult'), ref('ListResult')] }));
    expect(item.get['x-coffer-operations'].list).toMatchObject({
      summary: 'List',
      responses: { 200: json(ref('ListResult')) },
    });
  });

  it('promises nothing for a GET that also serves an undeclared list', async () => {
    const { item } = await documentOf(
      definePath('x', { ...common, read: { ...operation, response }, list: operation }),
    );
    expect(item.get.responses[200]).toEqual({ description: 'OK' });
  });

  it('of stored settings has no secret, and requires only what it adds', () => {
    const fields = { name: field.name('N.'), key: field.string('K.', { secret: true }), hosts: field.strings('H.') };
    expect(returns.settings(fields, ['name'], { id: schema.string() }).data).toEqual({
      type: 'object',
      properties: { hosts: expect.objectContaining({ type: 'array', nullable: true }), id: { type: 'string' } },
      required: ['id'],
    });
  });

  it('may lack the envelope or the data, and have other statuses and media types', async () => {
    const shape = schema.fields({ ttl: field.duration('TTL.'), key: field.string('Key.') }, ['key']);
    const { item, schemas } = await documentOf(
      definePath('x', {
        ...common,
        read: { ...operation, response: returns.bare(shape) },
        update: { ...operation, response: returns.data(shape, { optional: true, status: 202 }) },
        delete: { ...operation, response: returns.raw('text/csv') },
      }),
    );
    expect(schemas.AReadXResult.properties).toEqual({ ttl: { type: 'integer', format: 'int64', description: 'TTL.' } });
    expect(schemas.AWriteXResult.allOf[1].properties.data.nullable).toBe(true);
    expect(item.post.responses[202]).toEqual(json(ref('AWriteXResult')));
    expect(item.delete.responses[200].content).toEqual({ 'text/csv': {} });
  });
});

// The compiler checks the rest: a declaration types its handler, and a path without one compiles as before.
const typed = { summary: 'Read', response };
definePath('x', { ...common, read: { ...typed, handler: () => ({ data: { count: 1 } }) } });
// @ts-expect-error a renamed property
definePath('x', { ...common, read: { ...typed, handler: () => ({ data: { total: 1 } }) } });
// @ts-expect-error another type
definePath('x', { ...common, read: { ...typed, handler: async () => ({ data: { count: '1' } }) } });
// @ts-expect-error after the commit, too
definePath('x', { ...common, read: { ...typed, handler: () => ({ afterCommit: async () => ({ data: {} }) }) } });
// @ts-expect-error data where none is declared
definePath('x', { ...common, read: { ...typed, response: returns.empty, handler: () => ({ data: { count: 1 } }) } });
const untyped: PathSpec<null, typeof common.fields> = {
  ...common,
  read: { summary: 'Read', handler: (): Response => ({ data: { any: 1 } }) },
};
definePath<null, typeof common.fields>('x', untyped);
