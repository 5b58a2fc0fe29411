import type { CorePathTraits } from '@coffer/core-api';
import { defineCorePath } from '@coffer/core-define-part';
import type { PathDeclaration, Response } from '@coffer/sdk';

const statusPath = (pattern: string, synopsis: string, traits: CorePathTraits, response: Response) =>
  defineCorePath(pattern, {
    fields: {},
    help: { synopsis },
    ...traits,
    read: { summary: synopsis, runs: 'local', handler: (): Response => response },
  });

const open = { unauthenticated: true, rootNamespaceOnly: false } as const;

/**
 * The status of features that this server lacks, as Vault Community reports them while they are off. Monitoring and
 * `vault debug` ask for these, and give up on a 404.
 */
export const absentFeaturePaths: readonly PathDeclaration<unknown>[] = [
  statusPath('experiments', 'Lists the experimental features: none.', {}, { data: { available: [], enabled: [] } }),
  statusPath(
    'internal/ui/feature-flags',
    'Lists the feature flags of the web interface: none.',
    { ...open, whileSealed: true },
    { bare: true, data: { feature_flags: null } },
  ),
  statusPath('internal/ui/authenticated-messages', 'Lists custom messages for users: none.', open, { data: {} }),
  statusPath(
    'internal/ui/unauthenticated-messages',
    'Lists custom messages for the login page: none.',
    { ...open, onSecondary: 'serve' },
    { data: {} },
  ),
];
