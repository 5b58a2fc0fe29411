import { definePart } from '@coffer/core-define-part';
import { LogSearch } from './log-search.ts';
import { logSearchPaths } from './log-search.path.ts';
import { unsearchedSites } from './unsearched-sites.ts';

/** Tells who did what, from the files of audit devices. */
export const auditSearch = definePart({
  name: 'auditSearch',
  needs: ['audit', 'namespaces'],
  create: ({ audit, namespaces, otherNodes, fileReads, clock, log, barrier, sites }) =>
    new LogSearch({
      audit,
      namespaces,
      otherNodes,
      fileReads,
      clock,
      log: log.named('audit-search'),
      unsearchedSites: (period) => unsearchedSites({ barrier, sites }, period),
    }),
  start: (service) => service.start(),
  paths: logSearchPaths,
});
