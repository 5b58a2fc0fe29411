import { RequestError, badRequest, definePath, field } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';
import { coreContext, isWithin } from '@coffer/core-api';
import { search } from './search.ts';
import type { SecretsService } from './secrets-service.ts';

const LIMIT_MAX = 10_000;

/** `sys/secrets/search`. Whoever has a token may search: for what its own rules let it list or read. */
export const searchPath: PathDeclaration<SecretsService> = definePath('secrets/search', {
  fields: {
    text: field.string('Part of the path, in any case; below `path` where that is given.', { default: '' }),
    custom_metadata: field.keyValues('Texts of the custom metadata; a key without a value stands for any.'),
    path: field.string('Only below this folder, which begins with a mount.', { default: '' }),
    after: field.string('Only paths behind this one: the last of the page before.', { default: '' }),
    limit: field.int(`At most so many paths, up to ${String(LIMIT_MAX)}.`, { default: 1000 }),
  },
  help: {
    synopsis: 'Finds secrets by their path and custom metadata, in all mounts of the namespace.',
    description: 'Gives the paths that the caller may list or read. The values of secrets are never looked at.',
  },
  unauthenticated: true,
  optionalToken: true,
  read: {
    summary: 'Find secrets',
    handler: async (service: SecretsService, fields, context): Promise<Response> => {
      const { token } = coreContext(context);
      if (!token || !isWithin(context.request.namespace, token.namespace)) throw new RequestError('permission-denied');
      const { text, custom_metadata: customMetadata = {}, path, after, limit } = fields;
      if (limit < 1 || limit > LIMIT_MAX) throw badRequest(`limit must be from 1 to ${String(LIMIT_MAX)}`);
      const folder = path === '' || path.endsWith('/') ? path : `${path}/`;
      const wanted = { text, customMetadata, folder, after, limit };
      const found = await search(service, coreContext(context), wanted);
      const known = found.filter((secret) => secret.customMetadata !== null);
      const info = known.map((secret) => [secret.path, { custom_metadata: secret.customMetadata }]);
      return {
        data: {
          keys: found.map((secret) => secret.path),
          ...(info.length > 0 ? { key_info: Object.fromEntries(info) as unknown } : {}),
        },
      };
    },
  },
});
