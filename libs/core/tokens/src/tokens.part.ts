import { definePart } from '@coffer/core-define-part';
import { batchKeyPaths } from './batch-key.path.ts';
import { createTokenEngine } from './engine/token-engine.ts';
import { TokenService } from './token-service.ts';
import { uiSessionPath } from './ui-session.path.ts';
import { rootTokenCheck } from './tokens.checks.ts';

/** Tokens: what every request is made with; with the mount `auth/token/`. */
export const tokens = definePart({
  name: 'tokens',
  needs: ['mounts', 'leases'],
  uses: ['activity', 'identity', 'mfa', 'policies', 'quotas', 'router', 'tenantQuotas', 'wrapping'],
  create: ({
    barrier,
    transactor,
    clock,
    random,
    log,
    meter,
    settings,
    builtIn,
    clusterId,
    raftClusterId,
    effects,
    activity,
    leases,
    mounts,
    identity,
    mfa,
    quotas,
    tenantQuotas,
    router,
    wrapping,
  }) =>
    new TokenService({
      meter,
      backend: barrier,
      transactor,
      derive: (purpose, length) => barrier.derive(purpose, length),
      clusterId,
      raftClusterId,
      effects,
      leases: () => leases,
      quotas,
      tenantQuotas,
      identity,
      secondFactor: mfa,
      router,
      awaken: (namespace) => mounts.awaken(namespace),
      ownedMounts: builtIn.filter(({ ownedByTokens }) => ownedByTokens).map(({ path }) => path),
      clock,
      random,
      log: log.named('core').named('tokens'),
      othersWrite: settings.othersWrite,
      cleanUps: [wrapping, activity].map((part) => (tx, saltedId, accessor) => part().cleanUp(tx, saltedId, accessor)),
    }),
  start: (service) => service.start(),
  activate: (service) => service.activate(),
  deactivate: (service) => service.deactivate(),
  stop: (service) => service.stop(),
  conditions: [rootTokenCheck],
  paths: [...batchKeyPaths, uiSessionPath],
  mount: (service, { activity, policies, identity, router, wrapping, log }) => ({
    table: 'auth',
    path: 'token/',
    type: 'token',
    description: 'token based credentials',
    seesToken: true,
    engine: createTokenEngine({
      tokens: service,
      activity,
      policies,
      identity,
      router,
      wrapping,
      log: log.named('core').named('tokens'),
    }),
  }),
});
