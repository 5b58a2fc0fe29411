import { definePart } from '@coffer/core-define-part';
import { capabilityPaths } from './capabilities.path.ts';
import type { Judges } from './capabilities.path.ts';

/** Tells what a token may do on some paths. */
export const capabilities = definePart({
  name: 'capabilities',
  needs: ['tokens', 'authorizer', 'namespaces'],
  create: ({ tokens, authorizer, namespaces }): Judges => ({ tokens, authorizer, namespaces }),
  paths: capabilityPaths,
});
