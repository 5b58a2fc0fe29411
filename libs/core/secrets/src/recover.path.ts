import { defineCorePath } from '@coffer/core-define-part';
import { badRequest, field } from '@coffer/sdk';
import type { PathDeclaration, ReadableView, Response } from '@coffer/sdk';
import { coreContext } from '@coffer/core-authorizer';
import { ReadOnlyMountView } from '@coffer/core-records';
import type { CoreRequestContext } from '@coffer/core-api';
import { InmemBackend } from '@coffer/storage';
import type { Transaction } from '@coffer/storage';
import type { IncomingArchive } from './archive-room.ts';
import { secretPlaceOf } from './secret-place.ts';
import type { SecretPlace } from './secret-place.ts';
import type { SecretsService } from './secrets-service.ts';
import { casField } from './transfer-cas.ts';
import { transfer } from './transfer.ts';

/** Reads snapshots, as their own cluster may. */
export interface SnapshotReader {
  /**
   * Values of a snapshot, decrypted, by their keys, once all of the archive is verified.
   *
   * @param keep called with the bytes of each that is held until then
   * @throws RequestError for an archive that is damaged, or of another cluster
   */
  recordsIn(
    archive: AsyncIterable<Uint8Array>,
    isWanted: (key: string) => boolean,
    keep: (bytes: number) => void,
  ): Promise<ReadonlyMap<string, Uint8Array>>;
}

interface Asked {
  readonly path: string;
  readonly to: string;
  readonly overwrite: boolean;
  readonly cas: string | undefined;
  readonly isPreview: boolean;
}

/** A mount's part of what a snapshot held. */
async function viewOf(records: ReadonlyMap<string, Uint8Array>, storagePrefix: string): Promise<ReadableView> {
  const store = new InmemBackend();
  await store.write({ ops: [...records].map(([key, value]) => ({ kind: 'put', key, value })), epoch: 1 });
  const reader = {
    get: (key: string) => store.get(key),
    list: (prefix: string) => store.list(prefix),
    keys: (range: Parameters<InmemBackend['keys']>[0]) => store.keys(range),
    getParsed: (key: string, parse: (bytes: Uint8Array) => unknown) => {
      const value = store.get(key);
      return value && parse(value);
    },
  };
  return new ReadOnlyMountView(reader, storagePrefix);
}

/** Whether a key may belong to a secret, or to one below a folder; see `SecretTree.prefix`. */
function mayBeOf({ mount, name }: SecretPlace): (key: string) => boolean {
  const { storagePrefix } = mount;
  return (key) => key.startsWith(storagePrefix) && key.startsWith(name, key.indexOf('/', storagePrefix.length) + 1);
}

async function recover(
  snapshots: SnapshotReader,
  service: SecretsService,
  core: CoreRequestContext,
  { pieces, keep }: IncomingArchive,
  { path, to, overwrite, cas, isPreview }: Asked,
): Promise<Response> {
  const asked = await service.transactor.run((transaction) =>
    secretPlaceOf(service, { ...core, transaction }, 'path', path),
  );
  const records = await snapshots.recordsIn(pieces, mayBeOf(asked), keep);
  const snapshot = await viewOf(records, asked.mount.storagePrefix);
  const warnings = new Set<string>();
  const write = async (transaction: Transaction): ReturnType<typeof transfer> => {
    const now = { ...core, transaction, warn: (text: string) => void warnings.add(text) };
    const places = [
      await secretPlaceOf(service, now, 'path', path),
      await secretPlaceOf(service, now, 'to', to),
    ] as const;
    return transfer(service, now, ...places, { kind: 'copy', snapshot, overwrite, cas, isPreview });
  };
  const data = await service.recoveries.run(core.request, () => service.transactor.run(write));
  return { data, warnings: [...warnings] };
}

/** `sys/secrets/recover`; only where there are snapshots. */
export function recoverPaths(
  snapshots: SnapshotReader,
  service: () => SecretsService,
): readonly PathDeclaration<unknown>[] {
  return [
    defineCorePath('secrets/recover', {
      fields: {
        path: field.string('Path of a secret, or a prefix that ends with "/", including the mount.', { default: '' }),
        to: field.string('Destination path. Default: the original path.', { default: '', protection: 'safety-option' }),
        overwrite: field.bool('Replace existing secrets, including all their versions.', {
          default: false,
        }),
        cas: casField,
        dry_run: field.bool('Report what would change without writing anything.', { default: false }),
      },
      auditPublicFields: ['path', 'to'],
      help: {
        synopsis: 'Recovers secrets from a snapshot, with their versions and metadata. Other data is unchanged.',
        description:
          'Send the snapshot as the body and the parameters in the query string. Requires the same ' +
          'capabilities as a copy.',
      },
      streamedBody: true,
      effect: 'ordinary',
      rootNamespaceOnly: false,
      checksOtherPaths: 'folders',
      update: {
        summary: 'Recover secrets from a snapshot',
        handler: (_: unknown, { path, to, overwrite, cas, dry_run: isPreview }, context): Response => {
          const { bodyStream } = context.request;
          if (!bodyStream) throw badRequest('the request body must be a snapshot archive');
          const asked = { path, to: to === '' ? path : to, overwrite, cas, isPreview };
          const work = (archive: IncomingArchive): Promise<Response> =>
            recover(snapshots, service(), coreContext(context), archive, asked);
          return { afterCommit: () => service().archives.hold(context.request, bodyStream, work) };
        },
      },
    }),
  ];
}
