import { definePart } from '@coffer/core-define-part';
import { issuerProfilePaths } from './agents/issuer-profile.path.ts';
import { aliasDependents } from './alias-dependents.ts';
import { duplicateEntities } from './duplicates.conditions.ts';
import { createIdentityEngine } from './identity-engine.ts';
import { IdentityService } from './identity-service.ts';
import { identityRecordKinds } from './record-kinds.ts';

/** Entities, the aliases by which auth methods know them, and groups, with the mount `identity/`. */
export const identity = definePart({
  name: 'identity',
  needs: [],
  uses: ['clients', 'mfa', 'namespaces', 'policies', 'router', 'tokens'],
  create: ({ barrier, transactor, mfa, namespaces, router, tokens, clock, random, log, meter, offLoop }) =>
    new IdentityService({
      backend: barrier,
      transactor,
      secondFactor: mfa,
      router,
      namespaces,
      tokens,
      clock,
      random,
      log: log.named('core').named('identity'),
      meter,
      offLoop,
    }),
  activate: (service) => service.activate(),
  deactivate: (service) => service.deactivate(),
  stop: (service) => service.close(),
  dependents: (_, search) => aliasDependents(search),
  records: identityRecordKinds,
  conditions: [duplicateEntities],
  paths: issuerProfilePaths,
  mount: (service, { clients, policies, router, tokens, apiAddress }) => ({
    table: 'secret',
    path: 'identity/',
    type: 'identity',
    description: 'identity store',
    engine: createIdentityEngine({ service, clients, policies, router, tokens, apiAddress }),
    // Access tokens of the OIDC provider come as clients' tokens do.
    seesToken: true,
    tuning: { passthroughRequestHeaders: ['Authorization'] },
  }),
});
