import { definePath, field, listResponse } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';
import { UI_HEADERS, canonicalName, putUiHeader } from './ui-headers.ts';

/** `sys/config/ui/headers`: headers added to answers of the web interface. */
export const uiHeaderPaths: readonly PathDeclaration<unknown>[] = [
  definePath('config/ui/headers', {
    fields: {},
    help: { synopsis: 'The headers that the web interface is served with.' },
    sudo: true,
    list: {
      summary: 'The names',
      handler: async (_: unknown, _fields, { view }): Promise<Response | undefined> =>
        listResponse(await view.list(UI_HEADERS)),
    },
  }),
  definePath('config/ui/headers/:header', {
    fields: {
      header: field.name('The name of the header.', { spelling: 'folded', asWritten: true }),
      values: field.strings('Its values.'),
      multivalue: field.bool('Answer with all values instead of the first.', { default: false }),
    },
    help: { synopsis: 'A header that the web interface is served with.' },
    sudo: true,
    read: {
      summary: 'The values',
      handler: async (_: unknown, { header, multivalue }, { view }): Promise<Response | undefined> => {
        const values = await view.getJson<readonly string[]>(UI_HEADERS + canonicalName(header));
        if (!values) return undefined;
        return { data: multivalue ? { values } : { value: values[0] } };
      },
    },
    update: {
      summary: 'Set a header',
      handler: (_: unknown, { header, values }, { view }): Response => {
        putUiHeader(view, header, values ?? []);
        // 200 with no data, as clients know it.
        if (canonicalName(header) !== 'Content-Security-Policy') return { status: 200 };
        return { status: 200, warnings: ['the default Content-Security-Policy is safe; this one may not be'] };
      },
    },
    delete: {
      summary: 'Remove a header',
      handler: (_: unknown, { header }, { view }): undefined => {
        view.delete(UI_HEADERS + canonicalName(header));
        return undefined;
      },
    },
  }),
];
