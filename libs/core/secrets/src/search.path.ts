import { defineCorePath } from '@coffer/core-define-part';
import { RequestError, badRequest, field } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';
import { coreContext } from '@coffer/core-authorizer';
import { isWithin } from '@coffer/core-router';
import { search } from './search.ts';
import type { SecretsService } from './secrets-service.ts';
import { searchResponse } from './responses.ts';

const LIMIT_MAX = 10_000;

/** `sys/secrets/search`. Whoever has a token may search: for what its own rules let it list or read. */
export const searchPath: PathDeclaration<SecretsService> = defineCorePath('secrets/search', {
  fields: {
    text: field.string("Case-insensitive substring of the secret's path, relative to `path` if set.", { default: '' }),
    custom_metadata: field.keyValues('Custom metadata to match. A key without a value matches any value.'),
    path: field.string('Search only under this prefix, which includes the mount.', { default: '' }),
    after: field.string('Return only paths after this one: the last path of the previous page.', { default: '' }),
    limit: field.int(`Maximum number of paths, up to ${String(LIMIT_MAX)}.`, { default: 1000 }),
  },
  help: {
    synopsis: 'Finds secrets by their path and custom metadata, in all mounts of the namespace.',
    description: 'Returns only paths that the caller may list or read. Secret values are never searched.',
  },
  unauthenticated: true,
  optionalToken: true,
  rootNamespaceOnly: false,
  checksOtherPaths: 'search',
  harmless: 'reads',
  read: {
    summary: 'Find secrets',
    response: searchResponse,
    handler: async (service: SecretsService, fields, context) => {
      const { token } = coreContext(context);
      if (!token || !isWithin(context.request.namespace, token.namespace)) throw new RequestError('permission-denied');
      const { text, custom_metadata: customMetadata = {}, path, after, limit } = fields;
      if (limit < 1 || limit > LIMIT_MAX) throw badRequest(`limit must be from 1 to ${String(LIMIT_MAX)}`);
      const folder = path === '' || path.endsWith('/') ? path : `${path}/`;
      const wanted = { text, customMetadata, folder, after, limit };
      const found = await search(service, coreContext(context), wanted);
      const known = found.filter((secret) => secret.customMetadata !== null);
      const info = known.map((secret) => [secret.path, { custom_metadata: secret.customMetadata }] as const);
      return {
        data: {
          keys: found.map((secret) => secret.path),
          ...(info.length > 0 ? { key_info: Object.fromEntries(info) } : {}),
        },
      };
    },
  },
});
