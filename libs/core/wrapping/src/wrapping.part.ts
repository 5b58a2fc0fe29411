import { definePart } from '@coffer/core-define-part';
import { WrappingService } from './wrapping-service.ts';
import { wrappingPaths } from './wrapping.path.ts';

/** Keeps answers for those who may take them once. */
export const wrapping = definePart({
  name: 'wrapping',
  needs: ['tokens', 'authorizer', 'identity'],
  uses: ['namespaces'],
  create: ({ tokens, namespaces, authorizer, identity, clock, settings, apiAddress }) =>
    new WrappingService({
      tokens,
      namespaces,
      authorizer,
      identity,
      clock,
      ttlSecondsMax: settings.systemTtl.maxSeconds,
      apiAddress,
    }),
  paths: wrappingPaths,
});
