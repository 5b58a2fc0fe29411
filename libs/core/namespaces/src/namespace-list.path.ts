import { coreContext, isHiddenFromScan } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { withoutEndSlashes } from '@coffer/kernel';
import { field, listResponse, pageFields, pageOf } from '@coffer/sdk';
import type { FieldValues, Infer, NamespaceRef, PathDeclaration, ResponseOf } from '@coffer/sdk';
import type { NamespaceService } from './namespace-service.ts';
import { describeNamespace } from './records.ts';
import type { StoredNamespace } from './records.ts';
import { namespacesResponse } from './responses.ts';
import type { listedShape } from './responses.ts';

const listFields = {
  ...pageFields,
  search: field.string('Returns only the namespaces whose relative path contains this text, in any case.', {
    inQuery: true,
  }),
  detailed: field.bool('Also return whether each namespace has child namespaces.', { inQuery: true }),
};

type Fields = FieldValues<typeof listFields>;

const matches = (relativePath: string, { search = '' }: Fields): boolean =>
  relativePath.toLowerCase().includes(search.toLowerCase());

/** Sorts as a scan walks: siblings by their stored names, and each namespace right before its descendants. */
const scanKey = (relativePath: string): string =>
  withoutEndSlashes(relativePath.toWellFormed()).split('/').map(encodeURIComponent).join('\0');

async function listed(
  namespaces: NamespaceService,
  above: NamespaceRef,
  found: readonly StoredNamespace[],
  { detailed }: Fields,
): Promise<ResponseOf<typeof namespacesResponse> | undefined> {
  const details: [string, Infer<typeof listedShape>][] = [];
  for (const each of found) {
    const more = detailed && { has_children: (await namespaces.list(each, { limit: 1 })).length > 0 };
    details.push([each.path.slice(above.path.length), { ...describeNamespace(each), ...more }]);
  }
  return listResponse(
    details.map(([name]) => name),
    Object.fromEntries(details),
  );
}

/** `sys/namespaces`. Lists take long where there are many: they are read from the store, not in a transaction. */
export const namespaceListPath: PathDeclaration<NamespaceService> = defineCorePath('namespaces', {
  fields: listFields,
  help: { synopsis: 'Lists child namespaces.' },
  rootNamespaceOnly: false,
  list: {
    summary: 'List direct child namespaces',
    response: namespacesResponse,
    handler: async (namespaces: NamespaceService, fields, { request: { namespace } }) => {
      const { limit, ...start } = pageOf(fields);
      const children = await namespaces.list(namespace, fields.search ? start : pageOf(fields));
      const found = children.filter(({ path }) => matches(path.slice(namespace.path.length), fields));
      return listed(namespaces, namespace, found.slice(0, limit), fields);
    },
  },
  scan: {
    summary: 'List all descendant namespaces',
    response: namespacesResponse,
    handler: async (namespaces: NamespaceService, fields, context) => {
      const { namespace } = context.request;
      // As by LIST, level by level: a namespace is hidden where listing one above it is denied.
      const isHidden = (relativePath: string): boolean => {
        const names = relativePath.split('/').slice(0, -2);
        return names.some((_, at) =>
          isHiddenFromScan(coreContext(context), {
            ...context.request,
            path: `${names.slice(0, at + 1).join('/')}/sys/namespaces/`,
            operation: 'list',
          }),
        );
      };
      const { after = '', limit } = pageOf(fields);
      const start = scanKey(after);
      const found: StoredNamespace[] = [];
      for await (const each of namespaces.below(namespace)) {
        const path = each.path.slice(namespace.path.length);
        if (scanKey(path) > start && matches(path, fields) && !isHidden(path)) found.push(each);
        if (found.length === limit) break;
      }
      return listed(namespaces, namespace, found, fields);
    },
  },
});
