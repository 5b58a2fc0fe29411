import { definePath, field } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';
import { coreContext } from '@coffer/core-api';
import { placeOf } from './secret-place.ts';
import type { SecretPlace } from './secret-place.ts';
import type { SecretsService } from './secrets-service.ts';
import { transfer } from './transfer.ts';

const RIGHTS =
  'Needed are the rights to read all versions of the old secret, to write the new one and, to move, to delete the old one with its metadata. Who has sudo on this path need not be able to read.';

function transferPath(kind: 'copy' | 'move', summary: string): PathDeclaration<SecretsService> {
  return definePath(`secrets/${kind}`, {
    fields: {
      from: field.string('A secret, or a folder that ends with "/"; it begins with a mount.', { default: '' }),
      to: field.string('Where to. Of a secret that goes to a folder the name stays.', { default: '' }),
      overwrite: field.bool('Whether secrets that are there are replaced, with all their versions.', {
        default: false,
      }),
      dry_run: field.bool('Tells what would be done, and does nothing.', { default: false }),
    },
    auditPublicFields: ['from', 'to'],
    help: {
      synopsis: `${kind === 'copy' ? 'Copies' : 'Moves'} a secret, or all below a folder, with versions and metadata.`,
      description: `All of it is done at once or nothing. ${RIGHTS}`,
    },
    update: {
      summary,
      handler: async (service: SecretsService, fields, context): Promise<Response> => {
        const core = coreContext(context);
        const places = async (): Promise<readonly [SecretPlace, SecretPlace]> => [
          await placeOf(service, core, 'from', fields.from),
          await placeOf(service, core, 'to', fields.to),
        ];
        // Bad requests are rejected before they wait. After the wait, rights may have changed.
        await places();
        const { overwrite, dry_run: isPreview } = fields;
        const secrets = await service.transfers.take(context.request, async () =>
          transfer(service, core, ...(await places()), { kind, overwrite, isPreview }),
        );
        return { data: { dry_run: isPreview, secrets } };
      },
    },
  });
}

/** `sys/secrets/copy` and `sys/secrets/move`. */
export const transferPaths: readonly PathDeclaration<SecretsService>[] = [
  transferPath('copy', 'Copy secrets'),
  transferPath('move', 'Move secrets'),
];
