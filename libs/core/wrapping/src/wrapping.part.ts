import { definePart } from '@coffer/core-api';
import { WrappingService } from './wrapping-service.ts';
import { wrappingPaths } from './wrapping.path.ts';

/** Keeps answers for those who may take them once. */
export const wrapping = definePart({
  name: 'wrapping',
  needs: ['tokens', 'policies', 'namespaces', 'identity'],
  create: ({ tokens, policies, namespaces, identity, clock, settings, apiAddress }) =>
    new WrappingService({
      tokens,
      policies,
      namespaces,
      identity,
      clock,
      ttlSecondsMax: settings.systemTtl.maxSeconds,
      apiAddress,
    }),
  paths: wrappingPaths,
});
