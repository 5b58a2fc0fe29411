import { UUID } from '@coffer/kernel';
import { RequestError, definePath, field, listResponse, pageFields, pageOf, returns } from '@coffer/sdk';
import type { Pki } from '../pki.ts';
import { PLACES } from './acme-paths.ts';
import { bindings } from './bindings.ts';
import type { Binding } from './bindings.ts';
import { bindingShape, newBindingResponse } from './responses.ts';

/** Decodes to whole bytes. Keys that began with a dash would be taken for options of clients. */
const PREFIX = 'vault-eab-0-';
const KEY_BYTES = 32;

const shown = ({ place, createdMs }: Binding) => ({
  key_type: 'hs',
  acme_directory: `${place}directory`,
  created_on: new Date(createdMs).toISOString(),
});

const newBindingPaths = PLACES.map(([place, placeFields]) =>
  definePath(`${place}new-eab`, {
    fields: placeFields,
    help: { synopsis: 'Creates an external account binding (EAB) key for one ACME account.' },
    secretAnswer: true,
    effect: 'ordinary',
    update: {
      summary: 'A new EAB key, returned only once',
      response: newBindingResponse,
      handler: ({ mount }: Pki, _fields, { view, nowMs, relativePath }) => {
        const id = mount.random.uuid();
        const key = PREFIX + Buffer.from(mount.random.bytes(KEY_BYTES)).toString('base64url');
        const binding = { key, place: relativePath.slice(0, -'new-eab'.length), createdMs: nowMs };
        bindings.put(view, id, binding);
        return { data: { id, key, ...shown(binding) } };
      },
    },
  }),
);

const bindingsPath = definePath('eab', {
  fields: pageFields,
  help: { synopsis: 'Lists unused EAB keys.' },
  list: {
    summary: 'The key IDs',
    response: returns.keyInfo(bindingShape),
    handler: async (_: Pki, page, { view }) => {
      const found = await Promise.all(
        (await bindings.list(view, '', pageOf(page))).map(async (id) => [id, await bindings.get(view, id)] as const),
      );
      const info = Object.fromEntries(found.flatMap(([id, binding]) => (binding ? [[id, shown(binding)]] : [])));
      return listResponse(Object.keys(info), info);
    },
  },
});

const bindingPath = definePath('eab/:key_id', {
  fields: { key_id: field.name('ID of the EAB key.') },
  help: { synopsis: 'Deletes an unused EAB key.' },
  delete: {
    summary: 'Delete a key',
    response: returns.empty,
    handler: async (_: Pki, { key_id: id }, { view }) => {
      if (!UUID.test(id)) throw new RequestError('unsupported-path');
      if (!(await bindings.has(view, id))) return { warnings: [`No key id found with id: ${id}`] };
      bindings.delete(view, id);
      return undefined;
    },
  },
});

export const bindingPaths = [...newBindingPaths, bindingsPath, bindingPath];
