import { badRequest, definePath, field } from '@coffer/sdk';
import type { PathDeclaration, Response, StorageView } from '@coffer/sdk';
import { UI_HEADERS, putUiHeader } from './ui-headers.ts';

/** `sys/config/ui`: all headers of web pages at once. */
export const uiPaths: readonly PathDeclaration<unknown>[] = [
  definePath('config/ui', {
    fields: {
      default_headers: field.map('The headers that web pages are served with, each with its value or values.'),
      enabled: field.bool('Only true is taken: nothing turns pages off.', { default: true }),
    },
    help: { synopsis: 'The headers that web pages are served with.' },
    sudo: true,
    read: {
      summary: 'The headers',
      handler: async (_: unknown, _fields, { view }): Promise<Response> => {
        const names = await view.list(UI_HEADERS);
        const headers = names.map(async (name) => [name, await view.getJson<readonly string[]>(UI_HEADERS + name)]);
        return { data: { default_headers: Object.fromEntries(await Promise.all(headers)) as object, enabled: true } };
      },
    },
    update: {
      summary: 'Replace the headers',
      handler: async (_: unknown, { default_headers: headers, enabled }, { view }): Promise<undefined> => {
        if (!enabled) throw badRequest('enabled: expected true: nothing turns pages off');
        if (headers) await replaceHeaders(view, headers);
      },
    },
  }),
];

async function replaceHeaders(view: StorageView, headers: Readonly<Record<string, unknown>>): Promise<void> {
  for (const name of await view.list(UI_HEADERS)) view.delete(UI_HEADERS + name);
  for (const [name, value] of Object.entries(headers)) {
    const values: readonly unknown[] = Array.isArray(value) ? value : [value];
    if (!values.every((one) => typeof one === 'string'))
      throw badRequest(`default_headers: expected a text or a list of texts for "${name}"`);
    putUiHeader(view, name, values);
  }
}
