import type { PartDeps } from '@coffer/core-define-part';
// It adds its part to `KnownParts`.
import type {} from '@coffer/feature-sync';

export const NEEDS = ['audit', 'mounts', 'router'] as const;
export const USES = ['events', 'incidents', 'namespaces', 'owners', 'sync', 'usage'] as const;

export type RotationDeps = PartDeps<(typeof NEEDS)[number], (typeof USES)[number]>;
