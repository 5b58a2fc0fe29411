/* What the pipeline would make of a request that is not sent. */
import type { Access, Decision, Principal, Router, StepUpMfa } from '@coffer/core-api';
import { decide, deny } from '@coffer/core-authorizer';
import { withEndSlash } from '@coffer/kernel';

/** With the path and operation that the pipeline authorizes. */
export function canonical<A extends Access>(access: A, router: Pick<Router, 'route'>): A {
  const { namespace, path: sent, operation } = access;
  if (operation === 'list' || operation === 'scan') return { ...access, path: withEndSlash(sent) };
  if (operation !== 'create' && operation !== 'update' && operation !== 'patch') return access;
  const trims = sent.endsWith('/') && router.route(namespace, sent)?.mount.entry.tuning.trimsTrailingSlashes;
  const path = trims ? sent.slice(0, -1) : sent;
  const declared = router.route(namespace, path)?.path;
  // Only a path with an existence check knows `create`.
  return { ...access, path, operation: operation === 'create' && declared && !declared.exists ? 'update' : operation };
}

/** The access decision. A condition that the token cannot meet denies. */
export async function predict(
  principal: Principal,
  access: Access,
  mfa: () => Pick<StepUpMfa, 'obstacleTo'>,
): Promise<Decision> {
  const decision = decide(principal, { ...access, wrapTtlSeconds: access.wrapTtlSeconds || undefined });
  if (decision.effect !== 'conditional') return decision;
  const { entityId, namespace, type } = principal.token;
  const { controlGroup, mfaMethods: required, decidedBy } = decision;
  if (controlGroup && (entityId === '' || type === 'batch'))
    return { ...deny('condition', 'control group approval requires a service token with an entity'), decidedBy };
  const obstacle = required.length > 0 && (await mfa().obstacleTo({ entityId, namespace, required }));
  return obstacle ? { ...deny('condition', obstacle), decidedBy } : decision;
}

/** The reason of a decision, with its conditions. */
export function describeDecision(decision: Decision): string {
  if (decision.effect !== 'conditional') return decision.reason;
  const clause = (text: string, all: readonly { readonly name: string }[] = []): string =>
    all.length === 0 ? '' : `, ${text}: ${all.map(({ name }) => `"${name}"`).join(', ')}`;
  const { reason, mfaMethods, controlGroup } = decision;
  return reason + clause('with MFA', mfaMethods) + clause('after control group approval', controlGroup?.factors);
}
