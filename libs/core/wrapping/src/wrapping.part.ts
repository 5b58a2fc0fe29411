import { definePart } from '@coffer/core-define-part';
import { wrappingRecordKinds } from './record-kinds.ts';
import { RequestHistory } from './request-history.ts';
import { WrappingService } from './wrapping-service.ts';
import { wrappingPaths } from './wrapping.path.ts';

/** Keeps answers for those who may take them once. */
export const wrapping = definePart({
  name: 'wrapping',
  needs: ['tokens', 'authorizer', 'identity'],
  uses: ['namespaces', 'events', 'mounts'],
  create: ({
    tokens,
    namespaces,
    authorizer,
    identity,
    clock,
    settings,
    apiAddress,
    barrier,
    transactor,
    events,
    mounts,
    log,
  }) =>
    new WrappingService({
      tokens,
      namespaces,
      authorizer,
      identity,
      clock,
      history: new RequestHistory({ barrier, transactor, clock, events, mounts, namespaces, log: log.named('core') }),
      ttlSecondsMax: settings.systemTtl.maxSeconds,
      apiAddress,
    }),
  activate: ({ history }) => history.expiry.start(),
  deactivate: ({ history }) => history.expiry.stop(),
  stop: ({ history }) => history.stop(),
  records: wrappingRecordKinds,
  paths: wrappingPaths,
});
