import { definePart } from '@coffer/core-define-part';
import { LogSearch } from './log-search.ts';
import { logSearchPaths } from './log-search.path.ts';
import { unsearchedSites } from './unsearched-sites.ts';

/** Tells who did what, from the files of audit devices. */
export const auditSearch = definePart({
  name: 'auditSearch',
  needs: ['audit', 'identity', 'namespaces'],
  uses: ['clients'],
  create: ({ log, barrier, sites, ...deps }) =>
    new LogSearch({
      ...deps,
      log: log.named('audit-search'),
      unsearchedSites: (period) => unsearchedSites({ barrier, sites }, period),
    }),
  start: (service) => service.start(),
  paths: logSearchPaths,
});
