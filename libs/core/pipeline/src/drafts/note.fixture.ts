import { whenReady } from '@coffer/kernel';
import { badRequest, definePath, field } from '@coffer/sdk';
import type { Draftable } from '@coffer/sdk';

/** Adds to the text of a note: a write that is made twice, or from an old text, shows. */
export const draft: Draftable<{ readonly name: string; readonly more: string | undefined }> = {
  module: import.meta.url,
  reads: ({ name = '' }) => (name.startsWith('blind') ? [] : [name]),
  handler: ({ mount }, { name, more = '' }, { view }) =>
    whenReady(name === 'blind' ? '' : view.getJson<string>(name), (before = '') => {
      if (more === 'bad') throw badRequest('that is bad');
      if (more === 'nothing') return { data: {} };
      view.putJson(name, before + more);
      const told = mount.events.send(view, { type: 'note/write', path: name, modified: true });
      return whenReady(told, () => (more === 'quiet' ? undefined : { data: { text: before + more } }));
    }),
};

export const notePath = definePath('note/:name*', {
  fields: { name: field.name('Name.'), more: field.string('What is added.') },
  help: { synopsis: 'A note.' },
  update: { summary: 'Add to a note', onlyStores: true, handler: draft.handler, draft },
});
