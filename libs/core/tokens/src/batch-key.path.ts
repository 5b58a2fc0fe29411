import { coreContext, folderAccess } from '@coffer/core-authorizer';
import { definePath, wantsConfirmation } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, ResponseOf } from '@coffer/sdk';
import type { TokenService } from './token-service.ts';
import { batchKeysResponse } from './responses.ts';

const NO_OLDER_KEY = 'there is no older key, so no token was revoked: rotate the key first';

const timeOf = (ms: number | undefined): string | null => (ms === undefined ? null : new Date(ms).toISOString());

async function status(tokens: TokenService, context: RequestContext): Promise<ResponseOf<typeof batchKeysResponse>> {
  const stored = await tokens.batchKeys.read(coreContext(context).transaction);
  const keys = stored.map(({ version, createdMs, rotatedMs }) => ({
    version,
    creation_time: timeOf(createdMs),
    rotation_time: timeOf(rotatedMs),
  }));
  return { data: { version: stored[0].version, keys } };
}

/** Below `sys/`. */
export const batchKeyPaths: readonly PathDeclaration<TokenService>[] = [
  definePath('rotate/batch-token-key', {
    fields: {},
    help: {
      synopsis: 'Rotates the key that encrypts batch tokens.',
      description: 'Existing tokens stay valid. Tokens that are issued with an older key afterwards are rejected.',
    },
    sudo: true,
    onFullDisk: 'reserve',
    target: false,
    read: {
      summary: 'Read the versions of the batch token key',
      response: batchKeysResponse,
      handler: (tokens: TokenService, _fields, context) => status(tokens, context),
    },
    update: {
      summary: 'Rotate the batch token key',
      response: batchKeysResponse,
      handler: async (tokens: TokenService, _fields, context) => {
        await tokens.batchKeys.rotate(coreContext(context).transaction);
        return status(tokens, context);
      },
    },
  }),
  definePath('rotate/batch-token-key/retire', {
    fields: {},
    help: {
      synopsis: 'Deletes all versions of the batch token key but the newest.',
      description: 'This revokes their tokens in all namespaces, and the leases of those tokens.',
    },
    sudo: true,
    onFullDisk: 'reserve',
    // A policy for `sys/rotate/*` was not written to allow the revocation of tokens.
    actsAs: () => [folderAccess('update', 'leases/revoke-prefix/auth')],
    update: {
      summary: 'Retire older batch token keys',
      response: batchKeysResponse,
      handler: async (tokens: TokenService, _fields, context) => {
        const revokeLeases = await tokens.batchRevocations.retireKeys(coreContext(context).transaction);
        const current = await status(tokens, context);
        const response = revokeLeases ? current : { ...current, warnings: [NO_OLDER_KEY] };
        const finish = async (): Promise<typeof response> => {
          await revokeLeases?.();
          return response;
        };
        const { request } = context;
        // Also without an older key: an earlier request may have retired it, but failed to revoke a lease.
        const waits = wantsConfirmation(request);
        return { afterCommit: () => tokens.confirmBatchRevocation(request.namespace, [{}], finish, waits) };
      },
    },
  }),
];
