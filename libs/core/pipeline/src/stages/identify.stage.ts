import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { ROOT_NAMESPACE, RequestError, isAllowedFrom } from '@coffer/sdk';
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

/** Finds the caller: one look-up by the token's salted id, then the compiled rules. @throws RequestError 403 */
export function identify(run: Run, services: CoreServices): MaybePromise<void> {
  const { token } = run.request;
  if (run.path?.unauthenticated && !(run.path.optionalToken && token)) return noteShownToken(run, services);
  if (!token) throw new RequestError('missing-token');
  return whenReady(services.tokens.lookup(token, run.request), (entry) => {
    if (!entry) throw new RequestError('invalid-token');
    if (!isAllowedFrom(run.request.connection.remoteAddress, entry.boundCidrs)) {
      throw new RequestError('permission-denied');
    }
    run.token = entry;
    return whenReady(refuseOrphaned(entry, services), () => {
      services.activity.used(entry, run.nowMs);
      return whenReady(goHome(run, services), () =>
        whenReady(services.policies.aclFor(entry, run.request.connection.remoteAddress), (acl) => {
          run.acl = acl;
          return noteIdentityPolicies(run, entry, services);
        }),
      );
    });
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
function noteIdentityPolicies(run: Run, token: TokenEntry, { audit, identity }: CoreServices): MaybePromise<void> {
  if (!audit.enabled || token.entityId === '' || token.noIdentityPolicies) return;
  return whenReady(identity.policiesOf(token.entityId, token.namespace), (policies) => {
    run.identityPolicies = policies;
  });
}

/** Nothing is stored of a batch token that would go with its namespace. @throws RequestError `invalid-token` */
function refuseOrphaned({ type, namespace }: TokenEntry, { namespaces }: CoreServices): MaybePromise<void> {
  if (type !== 'batch' || namespace.id === ROOT_NAMESPACE.id) return;
  return whenReady(namespaces.byId(namespace.id), (known) => {
    if (!known) throw new RequestError('invalid-token');
  });
}
