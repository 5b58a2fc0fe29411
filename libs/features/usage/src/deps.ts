import type { PartDeps } from '@coffer/core-define-part';

export const NEEDS = [
  'authorizer',
  'identity',
  'mounts',
  'namespaces',
  'policies',
  'router',
  'secrets',
  'tokens',
] as const;
export const USES = ['sync', 'tenantQuotas'] as const;

export type UsageDeps = PartDeps<(typeof NEEDS)[number], (typeof USES)[number]>;
