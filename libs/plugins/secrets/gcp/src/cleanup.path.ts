import { definePath, field, listPath, returns, schema } from '@coffer/sdk';
import { cleanupItems } from './cleanup-item.ts';
import { cancelCleanup } from './cleanup.ts';
import type { Gcp } from './gcp.ts';
import { forgetGrants, unusedGrants } from './grants.ts';

export const cleanupsPath = listPath('cleanup', cleanupItems, 'Lists pending cleanups in Google Cloud.', 'Their IDs');

export const cleanupPath = definePath('cleanup/:id', {
  fields: { id: field.name('ID of the cleanup.', { word: true }) },
  help: { synopsis: 'Shows or cancels the pending removal of a service account, a key or bindings.' },
  read: {
    summary: 'Read a pending cleanup',
    response: returns.data({
      type: schema.string('service_account, key, bindings or unconfirmed_key.'),
      name: schema.string('The service account or key.'),
      last_error: schema.string('Why the last attempt failed.'),
    }),
    handler: async (_: Gcp, { id }, { view }) => {
      const item = await cleanupItems.get(view, id);
      return item && { data: { type: item.type, name: item.name, last_error: item.error ?? '' } };
    },
  },
  delete: {
    summary: 'Cancel a cleanup; its object stays in Google Cloud',
    response: returns.empty,
    handler: async (gcp: Gcp, { id }, { view }): Promise<undefined> => {
      const item = await cleanupItems.get(view, id);
      if (item?.type === 'bindings') await forgetGrants(view, item.name, await unusedGrants(gcp, view, item.name));
      await cancelCleanup(gcp, view, id);
    },
  },
});
