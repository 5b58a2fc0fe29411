import type { PartDeps } from '@coffer/core-define-part';

export const NEEDS = ['audit', 'identity', 'mounts', 'namespaces', 'router'] as const;

export type SyncDeps = PartDeps<(typeof NEEDS)[number], 'events' | 'owners'>;
