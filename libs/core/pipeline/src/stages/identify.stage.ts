import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { isAllowedFrom } from '@coffer/sdk';
import type { TokenEntry } from '@coffer/core-api';
import type { Run } from '../run.ts';
import type { CoreServices } from '../node-status.ts';
import type { StageContext } from '../stage.ts';
import { forward } from '../step.ts';
import type { Step } from '../step.ts';
import { isRecorded } from './audit.stage.ts';
import { goHome } from './home.ts';
import { unlessOpened } from './opened-path.stage.ts';
import { usesAreCountedElsewhere } from './use.stage.ts';

/** As `identify`; what counts the uses of its token goes where writes are ordered. */
export function identifyCaller(run: Run, services: CoreServices, { node }: StageContext): MaybePromise<Step> {
  return whenReady(unlessOpened(run, services, identify), () => {
    if (run.token === undefined || run.token.numUses === 0 || node.ha().role === 'active') return undefined;
    if (run.declared?.runs === 'local') {
      run.isUseSettled = true;
      throw usesAreCountedElsewhere();
    }
    return forward('it spends a use of its token');
  });
}

/** Authenticates the client and loads its policies. @throws RequestError as `Authorizer.authenticate`, `principalOf` */
function identify(run: Run, services: CoreServices): MaybePromise<void> {
  const { request, path } = run;
  if (path?.unauthenticated && !(path.optionalToken && request.token)) return noteShownToken(run, services);
  return whenReady(services.authorizer.authenticate({ request }), (token) => admit(run, token, services));
}

/** Makes an authenticated token the request's. @throws RequestError as `Authorizer.principalOf` */
export function admit(run: Run, token: TokenEntry, services: CoreServices): MaybePromise<void> {
  run.token = token;
  return whenReady(services.authorizer.principalOf(token, run.request), ({ acl }) => {
    run.acl = acl;
    services.activity.used(token, run.nowMs);
    return whenReady(goHome(run, services), () => noteIdentityPolicies(run, token, services));
  });
}

/** The handler that unwraps judges its caller itself, by the token that it sees. The audit must name the caller. */
function noteShownToken(run: Run, services: CoreServices): MaybePromise<void> {
  const { token, connection } = run.request;
  if (!token || !run.route?.mount.builtIn?.seesToken || !isRecorded(run, services)) return;
  return whenReady(services.tokens.lookup(token), (entry) => {
    if (!entry || !isAllowedFrom(connection.remoteAddress, entry.boundCidrs)) return;
    run.shownToken = entry;
    return noteIdentityPolicies(run, entry, services);
  });
}

/** An entry of the audit names all policies that counted. */
export function noteIdentityPolicies(
  run: Run,
  token: TokenEntry,
  { audit, identity }: CoreServices,
): MaybePromise<void> {
  if (!audit.enabled || token.entityId === '' || token.noIdentityPolicies) return;
  return whenReady(identity.policiesOf(token.entityId, token.namespace), (policies) => {
    run.identityPolicies = policies;
  });
}
