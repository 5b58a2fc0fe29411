import { definePath, field } from '@coffer/sdk';
import type { EngineType, MountContext, PathDeclaration } from '@coffer/sdk';
import { records } from '../record-kinds.ts';
import { configPath } from './config.path.ts';
import { dataPath } from './data.path.ts';
import { elsewhere } from './elsewhere.ts';
import { importPath } from './import.path.ts';
import { detailedMetadataPath, metadataPath } from './metadata.path.ts';
import { kv2Secrets } from './secret-tree.ts';
import { subkeysPath } from './subkeys.path.ts';
import { syncSource } from './sync-source.ts';
import { upgradeToVersion2 } from './upgrade.ts';
import { deletePath, destroyPath, undeletePath } from './versions.path.ts';

/** KV version 2: each write makes a version. */
export interface Kv2 {
  readonly mount: MountContext;
}

/** Clients that speak version 1 to a mount of version 2 are told what to do instead. */
const invalidPath = definePath(':path*', {
  fields: { path: field.name('A KV version 1 path.') },
  help: { synopsis: 'Paths of version 1, which this mount does not serve.' },
  hidden: true,
  arbitraryFields: true,
  read: {
    summary: 'Returns the path to use for reading',
    runs: 'any',
    handler: (_: Kv2, { path }) => elsewhere(path, 'data', 'reads'),
  },
  list: {
    summary: 'Returns the path to use for listing',
    runs: 'any',
    handler: (_: Kv2, { path }) => elsewhere(path, 'metadata', 'lists'),
  },
  scan: {
    summary: 'Returns the path to use for listing',
    runs: 'any',
    handler: (_: Kv2, { path }) => elsewhere(path, 'metadata', 'scans'),
  },
  patch: {
    summary: 'Returns the path to use for patching',
    handler: (_: Kv2, { path }) => elsewhere(path, 'data', 'patches'),
  },
  update: {
    summary: 'Returns the path to use for writing',
    handler: (_: Kv2, { path }) => elsewhere(path, 'data', 'writes'),
  },
  delete: {
    summary: 'Returns the path to use for deleting',
    handler: (_: Kv2, { path }) => elsewhere(path, 'data', 'deletes'),
  },
});

type Handler = NonNullable<PathDeclaration<Kv2>['operations']['read']>['handler'];

/**
 * `data` without a slash behind it is no path of version 2: who asks there is told where to ask. Listing adds the
 * slash.
 */
function belowSlash(declared: PathDeclaration<Kv2>): PathDeclaration<Kv2> {
  const [part = ''] = declared.pattern.split('/');
  const verbs = { read: 'reads', update: 'writes', patch: 'patches', delete: 'deletes' } as const;
  const changed = Object.entries(verbs).map(([operation, verb]) => {
    const own = declared.operations[operation as keyof typeof verbs];
    if (!own) return [operation, undefined];
    const handler: Handler = (engine, fields, context) =>
      fields.path === '' && !context.request.path.endsWith('/')
        ? elsewhere(part, 'data', verb)
        : own.handler(engine, fields, context);
    return [operation, { ...own, handler }];
  });
  const operations = { ...declared.operations, ...Object.fromEntries(changed.filter(([, own]) => own)) };
  return { ...declared, operations: operations as PathDeclaration<Kv2>['operations'] };
}

export const kv2Type: EngineType<Kv2> = {
  records,
  help: {
    synopsis: 'Key/value store, version 2.',
    description: 'Stores versioned secrets, with check-and-set, soft deletion and metadata.',
  },
  paths: [
    ...[dataPath, metadataPath, deletePath, undeletePath, destroyPath, subkeysPath].map(belowSlash),
    detailedMetadataPath,
    importPath,
    configPath,
    invalidPath,
  ],
  secrets: kv2Secrets,
  syncSource,
  create: (mount) => ({ mount }),
  dataVersion: 2,
  upgrade: ({ mount }, signal) => upgradeToVersion2(mount, signal),
  // Vault's text: clients wait for it.
  upgradeNotice:
    'Upgrading from non-versioned to versioned data. This backend will be unavailable for a brief period and will resume service shortly.',
};
