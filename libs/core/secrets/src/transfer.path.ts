import { defineCorePath } from '@coffer/core-define-part';
import { field } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';
import { coreContext } from '@coffer/core-authorizer';
import { secretPlaceOf } from './secret-place.ts';
import type { SecretPlace } from './secret-place.ts';
import type { SecretsService } from './secrets-service.ts';
import { casField } from './transfer-cas.ts';
import { transfer } from './transfer.ts';
import { transferResponse } from './responses.ts';
import { namesOf } from './transfer-names.ts';
import { heldTransferRemoval } from './transfer-targets.ts';

const RIGHTS =
  'Requires permission to read all versions of the source and write the destination; a move also requires ' +
  'deleting the source and its metadata. With sudo on this path, read permission is not required.';

function transferPath(kind: 'copy' | 'move', summary: string): PathDeclaration<SecretsService> {
  return defineCorePath(`secrets/${kind}`, {
    fields: {
      from: field.string('Path of a secret, or a prefix that ends with "/", including the mount.', { default: '' }),
      to: field.string('Destination path. If it ends with "/", the secret keeps its name.', { default: '' }),
      overwrite: field.bool('Replace existing secrets, including all their versions.', {
        default: false,
      }),
      cas: casField,
      dry_run: field.bool('Report what would change without writing anything.', { default: false }),
    },
    auditPublicFields: ['from', 'to'],
    help: {
      synopsis: `${kind === 'copy' ? 'Copies' : 'Moves'} a secret or a whole prefix, with versions and metadata.`,
      description: `The operation is atomic. ${RIGHTS}`,
    },
    effect: kind === 'move' ? 'withdrawal' : 'ordinary',
    rootNamespaceOnly: false,
    checksOtherPaths: 'folders',
    target: async (service: SecretsService, fields, context) => {
      if (!fields.overwrite) return;
      const from = await secretPlaceOf(service, coreContext(context), 'from', fields.from);
      const to = await secretPlaceOf(service, coreContext(context), 'to', fields.to);
      for (const [, name] of await namesOf(from, to)) await to.view.get(to.tree.prefix + name);
    },
    dependsOn: async (service: SecretsService, fields, context): Promise<undefined> => {
      if (fields.dry_run) return;
      const from = await secretPlaceOf(service, coreContext(context), 'from', fields.from);
      const to = await secretPlaceOf(service, coreContext(context), 'to', fields.to);
      for (const [source, target] of await namesOf(from, to)) {
        await from.view.get(from.tree.prefix + source);
        await to.view.get(to.tree.prefix + target);
      }
    },
    update: {
      summary,
      response: transferResponse,
      // The handler reports dependents itself, once it has authorized each secret.
      removes: (service: SecretsService, fields, context) =>
        context.isPreview && !fields.dry_run ? heldTransferRemoval(service, kind, fields, context) : undefined,
      handler: async (service: SecretsService, fields, context) => {
        const core = coreContext(context);
        const places = async (): Promise<readonly [SecretPlace, SecretPlace]> => [
          await secretPlaceOf(service, core, 'from', fields.from),
          await secretPlaceOf(service, core, 'to', fields.to),
        ];
        // Bad requests are rejected before they wait. After the wait, rights may have changed.
        await places();
        const { overwrite, cas, dry_run: isPreview } = fields;
        const data = await service.transfers.run(context.request, async () =>
          transfer(service, core, ...(await places()), { kind, overwrite, cas, isPreview }),
        );
        return { data };
      },
    },
  });
}

/** `sys/secrets/copy` and `sys/secrets/move`. */
export const transferPaths: readonly PathDeclaration<SecretsService>[] = [
  transferPath('copy', 'Copy secrets'),
  transferPath('move', 'Move secrets'),
];
