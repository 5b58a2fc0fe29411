import { definePath } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';

/** Runbooks for Vault call this after an upgrade. No release here could store dynamic keys, and none are imported. */
export const dynamicKeysPath = definePath('tidy/dynamic-keys', {
  fields: {},
  help: {
    synopsis: 'Removes the host keys of the dynamic key type, which Vault dropped in 1.13. A mount here has none.',
  },
  delete: {
    summary: 'Remove dynamic host keys',
    handler: (): Response => ({ data: { message: 'Removed 0 of 0 host keys.' } }),
  },
});
