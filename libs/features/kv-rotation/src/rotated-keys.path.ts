import { coreContext, mayRequest } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { RequestError, returns, schema } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';
import { PATH_FIELD, secretAt } from './requested-secret.ts';
import type { RotationService } from './rotation-service.ts';

/** A client that copies values must know which of them will be revoked, but may seldom read the rotation. */
export const rotatedKeysPath: PathDeclaration<RotationService> = defineCorePath('secrets/rotated-keys/:path+', {
  fields: { path: PATH_FIELD },
  help: {
    synopsis: 'Names the keys of a KV secret that a rotation replaces.',
    description: 'Requires only the right to read the secret, even if that needs MFA or approval.',
  },
  unauthenticated: true,
  optionalToken: true,
  keepsUseCount: true,
  rootNamespaceOnly: false,
  harmless: 'reads',
  alsoNeeds: 'read on the data of the secret',
  read: {
    summary: 'Read the rotated keys of a secret',
    response: returns.data({ keys: schema.strings('Empty if the secret has no rotation.') }),
    handler: async (service: RotationService, { path }, context) => {
      const { namespace } = context.request;
      const secret = secretAt(service, namespace, path);
      const read = { namespace, path: secret?.apiPath ?? path, operation: 'read' } as const;
      if (!mayRequest(coreContext(context), read)) throw new RequestError('permission-denied');
      const rotation = secret && (await service.store.at(secret.source));
      return { data: { keys: rotation && !rotation.isUnset ? rotation.keys : [] } };
    },
  },
});
