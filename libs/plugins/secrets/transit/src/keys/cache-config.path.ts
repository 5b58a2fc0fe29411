import { badRequest, definePath, field, singleton } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { Transit } from '../transit.ts';

const cacheConfig = singleton<{ readonly size: number }>('config/cache');

/** As in Vault. */
const SIZE_MIN = 10;

/** Programs that set mounts up write it, and read whether it is as they wrote it. */
export const cacheConfigPath = definePath('cache-config', {
  fields: { size: field.int('How many keys Vault keeps at hand; 0 for all of them.', { default: 0 }) },
  help: {
    synopsis: 'Keeps the size of a cache.',
    description: 'It has no effect: keys are in the cache of the node, as all that is stored.',
  },
  read: {
    summary: 'The size',
    handler: async (_: Transit, _fields, { view }): Promise<Response> => ({
      data: { size: (await cacheConfig.get(view))?.size ?? 0 },
    }),
  },
  update: {
    summary: 'Change the size',
    handler: (_: Transit, { size }, { view, warn }): Response => {
      if (size !== 0 && size < SIZE_MIN) throw badRequest(`size: expected 0, or ${String(SIZE_MIN)} or more`);
      cacheConfig.put(view, { size });
      warn('size has no effect: keys are in the cache of the node');
      return { data: { size } };
    },
  },
});
