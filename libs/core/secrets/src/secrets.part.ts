import { definePart } from '@coffer/core-define-part';
import { searchPath } from './search.path.ts';
import { SecretsService } from './secrets-service.ts';
import { transferPaths } from './transfer.path.ts';
import { usagePaths } from './usage.path.ts';

/** Finds, copies and moves secrets, wherever they are. */
export const secrets = definePart({
  name: 'secrets',
  needs: ['router', 'authorizer'],
  uses: ['auditUsage', 'mounts', 'quotas'],
  create: ({ barrier, ...context }) => new SecretsService({ ...context, backend: barrier }),
  start: (service) => service.start(),
  stop: (service) => service.stop(),
  paths: [searchPath, ...transferPaths, ...usagePaths],
});
