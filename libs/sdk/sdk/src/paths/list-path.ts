import type { Collection } from '../collection.ts';
import { definePath } from './define-path.ts';
import { listResponse } from './list-response.ts';
import { pageFields, pageOf } from '../fields/page-fields.ts';
import type { PathDeclaration } from './path.ts';
import { returns } from '../responses/returns.ts';

/**
 * Declares a path that lists the names of a collection, page by page.
 *
 * @param synopsis what the path is for
 * @param summary what the answer holds
 */
export const listPath = (
  pattern: string,
  records: Collection<unknown>,
  synopsis: string,
  summary: string,
): PathDeclaration<unknown> =>
  definePath(pattern, {
    fields: pageFields,
    help: { synopsis },
    list: {
      summary,
      response: returns.keys,
      handler: async (_: unknown, page, { view }) => {
        return listResponse(await records.list(view, '', pageOf(page)));
      },
    },
  });
