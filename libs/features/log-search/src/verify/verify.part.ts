import { definePart } from '@coffer/core-define-part';
import { LogVerifier } from './log-verifier.ts';
import { verifyPaths } from './verify.path.ts';

/** Checks the hash chains of audit logs. */
export const auditVerify = definePart({
  name: 'auditVerify',
  needs: ['audit'],
  create: ({ log, ...deps }) => new LogVerifier({ ...deps, log: log.named('audit-verify') }),
  start: (service) => service.start(),
  paths: verifyPaths,
});
