import { definePart } from '@coffer/core-define-part';
import { DERIVED_BULK } from '@coffer/sdk';
import { NEEDS, USES } from './deps.ts';
import { recentReaders } from './recent-readers.ts';
import { secretUsagePaths } from './secret-usage.path.ts';
import { unusedRolesPath } from './unused-roles.path.ts';
import { UsageService } from './usage-service.ts';

/** Keeps daily tallies of the secrets, grants and roles that clients use. */
export const usage = definePart({
  name: 'usage',
  needs: NEEDS,
  uses: USES,
  create: (deps) => new UsageService({ ...deps, log: deps.log.named('core').named('usage') }),
  start: (service) => service.start(),
  activate: (service) => service.activate(),
  deactivate: (service) => service.deactivate(),
  stop: (service) => service.stop(),
  dependents: recentReaders,
  records: { 'sys/usage/': DERIVED_BULK },
  hooks: (service) => ({
    mountMoved: (_, from, to) => service.recorder.moving(from, to.namespace),
    rolledBack: () => service.noteRollback(),
    nodesLeaving: (isLeaving) => service.suspendNodes(isLeaving),
    nodesStaying: (isStaying) => service.resumeNodes(isStaying),
    sealing: () => service.end(),
  }),
  paths: [...secretUsagePaths, unusedRolesPath],
});
