import { coreContext, countsFor, isRestricted, narrowingAcl } from '@coffer/core-authorizer';
import type { Decision, HeldRequest, RequiredMfa, StepUpMfa, TokenEntry } from '@coffer/core-api';
import { assert } from '@coffer/kernel';
import { RequestError, definePath, field, returns } from '@coffer/sdk';
import type { NamespaceRef, PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import { namespaceIdOf } from '@coffer/core-records';
import { isWithin } from '@coffer/core-router';
import { holderOf } from './control-group.path.ts';
import type { ControlGroups } from './control-group.path.ts';
import { approverOf, isDelegated } from './valid-approvals.ts';
import type { WrappedRequest } from './wrapping-service.ts';

const AUTHORIZE = 'sys/control-group/authorize';
const UNWRAP = 'sys/wrapping/unwrap';

const fields = { accessor: field.string('Accessor of the wrapping token of the control group request.') };

/** The handlers authorize by the rules for `AUTHORIZE` and `UNWRAP`, so that these paths need no rule of their own. */
const traits = { unauthenticated: true, optionalToken: true, neverWrapped: true } as const;

export interface ResolveDeps extends ControlGroups {
  readonly mfa: () => StepUpMfa;
}

interface Found {
  readonly caller: TokenEntry;
  readonly entry: TokenEntry;
  readonly wrapped: WrappedRequest;
}

/** By the rule for `path`. A rule for the request's own path grants nothing, but its restrictions hold. */
function decisionOn(context: RequestContext, namespace: NamespaceRef, path: string): Decision | undefined {
  const { acl, token, request } = coreContext(context);
  if (!acl || !token) return undefined;
  const decision = acl.decide(namespace, path, 'update', path === AUTHORIZE ? request.data : {}, undefined);
  const narrowing = narrowingAcl(acl, token, decision.policyNamespace);
  const { mfaMethods } = narrowing.decide(namespace, request.path, 'update', request.data, request.wrapTtlSeconds);
  if (isRestricted(narrowing, { ...request, namespace }, request.path, 'update', mfaMethods)) return undefined;
  return mfaMethods ? { ...decision, mfaMethods: [...(decision.mfaMethods ?? []), ...mfaMethods] } : decision;
}

/** Apart from MFA, which `requireMfa` validates. */
function mayUpdate(context: RequestContext, namespace: NamespaceRef, path: string): boolean {
  const decision = decisionOn(context, namespace, path);
  return decision?.allowed === true && !decision.controlGroup;
}

async function requireMfa(
  { mfa }: ResolveDeps,
  { entityId, namespace }: TokenEntry,
  context: RequestContext,
  required: readonly RequiredMfa[] = [],
): Promise<void> {
  if (required.length === 0) return;
  const { request, nowMs, mfaCodes } = coreContext(context);
  const codes = mfaCodes?.() ?? new Map<string, readonly string[]>();
  await mfa().stepUp({ required, request, requestId: request.id, sentMs: nowMs, codes, entityId, namespace });
}

async function find(deps: ResolveDeps, accessor: string | undefined, context: RequestContext): Promise<Found> {
  const { token: caller, transaction, request } = coreContext(context);
  if (!caller || !isWithin(request.namespace, caller.namespace)) throw new RequestError('permission-denied');
  if (!mayUpdate(context, request.namespace, AUTHORIZE) && !mayUpdate(context, caller.namespace, UNWRAP))
    throw new RequestError('permission-denied');
  const entry = await holderOf(deps.tokens, accessor, context);
  const { wrapped } = await deps.wrapping.heldBy(transaction, entry);
  assert(entry !== undefined, 'a held request has a wrapping token');
  return { caller, entry, wrapped };
}

const actsInPerson = (token: TokenEntry, { caller }: RequestContext): boolean =>
  token.entityId !== '' && !isDelegated(token) && !caller?.actsForAnother;

function isRequester(token: TokenEntry, held: HeldRequest, context: RequestContext): boolean {
  if (!held.isBoundToEntity || !mayUpdate(context, token.namespace, UNWRAP)) return false;
  if (token.saltedId === held.saltedTokenId) return true;
  // Policies of a descendant namespace reach only the tokens of the entity's own.
  const homeId = held.controlGroup.factors[0]?.namespaceId ? namespaceIdOf(held.entityId) : held.policyNamespaceId;
  const isSameEntity = token.entityId === held.entityId && token.namespace.id === homeId;
  return isSameEntity && token.type === 'service' && actsInPerson(token, context);
}

async function isApprover(deps: ResolveDeps, { caller, wrapped }: Found, context: RequestContext): Promise<boolean> {
  if (!actsInPerson(caller, context) || !mayUpdate(context, context.request.namespace, AUTHORIZE)) return false;
  const entity = await deps.identity.entity(caller.entityId);
  const { held } = wrapped;
  return entity !== undefined && held.controlGroup.factors.some((one) => countsFor(one, approverOf(entity, held)));
}

/** `sys/control-group/reject` and `run`: they end a held request, given its accessor. */
export const resolveRequestPaths: readonly PathDeclaration<ResolveDeps>[] = [
  definePath('control-group/reject', {
    fields,
    help: {
      synopsis: 'Rejects a control group request, so that it can never run.',
      description:
        `Requires update on ${AUTHORIZE} and membership in an approver group. ` +
        'Whoever may use sys/control-group/run for a request can cancel it here.',
    },
    ...traits,
    update: {
      summary: 'Reject a request',
      response: returns.empty,
      handler: async (deps: ResolveDeps, { accessor }, context): Promise<undefined> => {
        const found = await find(deps, accessor, context);
        const isOwn = isRequester(found.caller, found.wrapped.held, context);
        if (!isOwn && !(await isApprover(deps, found, context)))
          throw new RequestError('permission-denied', 'only an approver of the request can reject it');
        const decision = isOwn
          ? decisionOn(context, found.caller.namespace, UNWRAP)
          : decisionOn(context, context.request.namespace, AUTHORIZE);
        await requireMfa(deps, found.caller, context, decision?.mfaMethods);
        deps.wrapping.discard(coreContext(context).transaction, found);
      },
    },
  }),
  definePath('control-group/run', {
    fields,
    help: {
      synopsis: 'Runs an approved request with the calling token, and returns its response.',
      description:
        'For a request that the same entity sent with the header "X-Coffer-Approval: request". ' +
        `Requires update on ${UNWRAP}.`,
    },
    ...traits,
    // The released request spends the use.
    keepsUseCount: true,
    effect: 'irreversible',
    update: {
      summary: 'Run an approved request',
      handler: async (deps: ResolveDeps, { accessor }, context): Promise<Response> => {
        const { transaction, release } = coreContext(context);
        const found = await find(deps, accessor, context);
        if (!isRequester(found.caller, found.wrapped.held, context))
          throw new RequestError('permission-denied', 'only its wrapping token lets you run this request');
        const approved = await deps.wrapping.unwrap(transaction, found);
        assert('controlGroup' in approved && release !== undefined, 'a held request is released by the pipeline');
        const { caller } = found;
        // An accessor is no secret, so a stolen token must not profit from the MFA that another token passed.
        const repeated = caller.saltedId === approved.saltedTokenId ? [] : (approved.verifiedMfa ?? []);
        const ofUnwrap = decisionOn(context, caller.namespace, UNWRAP)?.mfaMethods ?? [];
        await requireMfa(deps, caller, context, [...repeated, ...ofUnwrap]);
        release({ ...approved, saltedTokenId: caller.saltedId });
        return {};
      },
    },
  }),
];
