import { whenReady } from '@coffer/kernel';
import { collection, definePath, field } from '@coffer/sdk';
import type { Draftable } from '@coffer/sdk';
import { world } from './pipeline-world.fixture.ts';

const notes = collection<{ readonly text: unknown }>('note/');

const draft: Draftable<{ readonly name: string }> = {
  module: import.meta.url,
  reads: ({ name = '' }) => [notes.key(name)],
  handler: (_, { name }, { view, request }) =>
    whenReady(notes.has(view, name), (replaced) => {
      notes.put(view, name, { text: request.data.text });
      return { data: { replaced } };
    }),
};

const notePath = definePath(':name*', {
  fields: { name: field.name('Name of the note.'), text: field.string('Its text.') },
  help: { synopsis: 'Reads and writes notes.' },
  read: {
    summary: 'Read a note',
    handler: (_: Parameters<typeof draft.handler>[0], { name }, context) => {
      context.validUntil(Number.POSITIVE_INFINITY);
      return whenReady(notes.get(context.view, name), (note) => note && { data: note });
    },
  },
  update: { summary: 'Write a note', onlyStores: true, handler: draft.handler, draft },
});

it('serves an engine that declares a draft, calls validUntil and returns no promises', async () => {
  const { ask, router, mountOf } = world();
  router.add(mountOf('notes/', 'notes', [notePath as never]));
  const dataOf = async (more: object): Promise<unknown> =>
    (JSON.parse((await ask({ path: 'notes/a', ...more })).text) as { readonly data: unknown }).data;
  expect(await dataOf({ operation: 'update', data: { text: 'one' } })).toEqual({ replaced: false });
  expect(await dataOf({})).toEqual({ text: 'one' });
  expect(await dataOf({ operation: 'update', data: { text: 'two' } })).toEqual({ replaced: true });
  expect(await dataOf({})).toEqual({ text: 'two' });
});
