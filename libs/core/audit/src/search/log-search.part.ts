import { definePart } from '@coffer/core-define-part';
import { LogSearch } from './log-search.ts';
import { logSearchPaths } from './log-search.path.ts';

/** Tells who did what, from the files of audit devices. */
export const auditSearch = definePart({
  name: 'auditSearch',
  needs: ['audit', 'namespaces'],
  create: ({ audit, namespaces, otherNodes, fileReads, clock, log }) =>
    new LogSearch({ audit, namespaces, otherNodes, fileReads, clock, log: log.named('audit-search') }),
  start: (service) => service.start(),
  paths: logSearchPaths,
});
