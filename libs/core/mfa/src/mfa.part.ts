import { definePart } from '@coffer/core-define-part';
import { importPaths } from './import.path.ts';
import { loginEnforcementPaths } from './login-enforcement.path.ts';
import { methodPaths } from './method.path.ts';
import { MfaService } from './mfa-service.ts';
import { namedMethodPaths } from './named-method.path.ts';
import { mfaRecordKinds } from './record-kinds.ts';
import { totpKeyPaths } from './totp-key.path.ts';
import { validatePath } from './validate.path.ts';

/** Login MFA and step-up MFA. */
export const mfa = definePart({
  name: 'mfa',
  needs: [],
  uses: ['identity', 'mounts', 'namespaces', 'router', 'tokens'],
  create: ({ barrier, transactor, identity, mounts, namespaces, router, tokens, clock, random, log }) =>
    new MfaService({
      backend: barrier,
      transactor,
      identity,
      mounts,
      namespaces,
      router,
      tokens,
      clock,
      random,
      log: log.named('core').named('mfa'),
    }),
  activate: (service) => service.activate(),
  deactivate: (service) => service.deactivate(),
  stop: (service) => service.close(),
  hooks: (service) => ({ namespaceRemoved: (tx, namespace) => service.forgetNamespace(tx, namespace) }),
  records: mfaRecordKinds,
  paths: [validatePath, ...namedMethodPaths],
  pathsIn: { mount: 'identity/', paths: [...methodPaths, ...totpKeyPaths, ...loginEnforcementPaths, ...importPaths] },
});
