import { coreContext, countsFor, mfaFor } from '@coffer/core-authorizer';
import type { Access, Principal, RequiredMfa, TokenEntry } from '@coffer/core-api';
import { assert } from '@coffer/kernel';
import { RequestError, definePath, field, returns } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import { namespaceIdOf } from '@coffer/core-records';
import { isWithin } from '@coffer/core-router';
import { holderOf } from './control-group.path.ts';
import type { ControlGroups } from './control-group.path.ts';
import { AUTHORIZE, approvalAccesses, approverOf, isDelegated } from './valid-approvals.ts';
import type { WrappedRequest } from './wrapping-service.ts';

const UNWRAP = 'sys/wrapping/unwrap';

const fields = { accessor: field.string('Accessor of the wrapping token of the control group request.') };

/** The handlers authorize by the rules for `AUTHORIZE` and `UNWRAP`, so that these paths need no rule of their own. */
const traits = { unauthenticated: true, optionalToken: true, neverWrapped: true } as const;

interface Found {
  readonly principal: Principal;
  readonly entry: TokenEntry;
  readonly wrapped: WrappedRequest;
}

/** The MFA that the caller must pass; undefined if it may not act in that role. */
type Mfa = readonly RequiredMfa[] | undefined;

/** A rule for the request's own path grants nothing, but its restrictions hold. */
function mfaAs(context: RequestContext, ...ordinary: readonly Access[]): Mfa {
  const withOwn = (one: Access): Access[] => [
    one,
    { ...context.request, namespace: one.namespace, only: 'restrictions' },
  ];
  return mfaFor(coreContext(context), ...ordinary.flatMap(withOwn));
}

const unwrapBy = ({ token }: Principal): Access => ({ namespace: token.namespace, path: UNWRAP, operation: 'update' });

async function find(deps: ControlGroups, accessor: string | undefined, context: RequestContext): Promise<Found> {
  const { principal, transaction, request } = coreContext(context);
  if (!principal || !isWithin(request.namespace, principal.token.namespace))
    throw new RequestError('permission-denied');
  if (!mfaAs(context, { ...request, path: AUTHORIZE }) && !mfaAs(context, unwrapBy(principal)))
    throw new RequestError('permission-denied');
  const entry = await holderOf(deps.tokens, accessor, context);
  const { wrapped } = await deps.wrapping.heldBy(transaction, entry);
  assert(entry !== undefined, 'a held request has a wrapping token');
  return { principal, entry, wrapped };
}

const actsInPerson = (token: TokenEntry, { caller }: RequestContext): boolean =>
  token.entityId !== '' && !isDelegated(token) && !caller?.actsForAnother;

async function asRequester(deps: ControlGroups, { principal, wrapped }: Found, context: RequestContext): Promise<Mfa> {
  const [{ token, entity }, { held }] = [principal, wrapped];
  // Policies of a descendant namespace reach only the tokens of the entity's own.
  const homeId = held.controlGroup.factors[0]?.namespaceId ? namespaceIdOf(held.entityId) : held.policyNamespaceId;
  const isSameEntity = entity.id === (await deps.identity.entity(held.entityId))?.id && token.namespace.id === homeId;
  const isOwn =
    token.saltedId === held.saltedTokenId || (isSameEntity && token.type === 'service' && actsInPerson(token, context));
  return held.isBoundToEntity && isOwn ? mfaAs(context, unwrapBy(principal)) : undefined;
}

async function asApprover(deps: ControlGroups, { principal, wrapped }: Found, context: RequestContext): Promise<Mfa> {
  const entity = actsInPerson(principal.token, context) && (await deps.identity.entity(principal.entity.id));
  const { held } = wrapped;
  if (!entity || !held.controlGroup.factors.some((one) => countsFor(one, approverOf(entity, held)))) return undefined;
  return mfaAs(context, ...(await approvalAccesses(deps, context.request, held)));
}

/** `sys/control-group/reject` and `run`: they end a held request, given its accessor. */
export const resolveRequestPaths: readonly PathDeclaration<ControlGroups>[] = [
  definePath('control-group/reject', {
    fields,
    help: {
      synopsis: 'Rejects a control group request, so that it can never run.',
      description:
        `Requires update on ${AUTHORIZE} and membership in an approver group. ` +
        'Whoever may use sys/control-group/run for a request can cancel it here.',
    },
    rootNamespaceOnly: false,
    sinceFormat: 5,
    checksOtherPaths: true,
    ...traits,
    update: {
      summary: 'Reject a request',
      response: returns.empty,
      handler: async (deps: ControlGroups, { accessor }, context): Promise<undefined> => {
        const found = await find(deps, accessor, context);
        const mfa = (await asRequester(deps, found, context)) ?? (await asApprover(deps, found, context));
        if (!mfa) throw new RequestError('permission-denied', 'only an approver of the request can reject it');
        await coreContext(context).stepUp(mfa);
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
    rootNamespaceOnly: false,
    sinceFormat: 5,
    checksOtherPaths: true,
    ...traits,
    // The released request spends the use.
    keepsUseCount: true,
    effect: 'irreversible',
    update: {
      summary: 'Run an approved request',
      handler: async (deps: ControlGroups, { accessor }, context): Promise<Response> => {
        const { transaction, release, stepUp } = coreContext(context);
        const found = await find(deps, accessor, context);
        const mfa = await asRequester(deps, found, context);
        if (!mfa) throw new RequestError('permission-denied', 'only its wrapping token lets you run this request');
        const approved = await deps.wrapping.unwrap(transaction, found);
        assert('controlGroup' in approved && release !== undefined, 'a held request is released by the pipeline');
        const caller = found.principal.token;
        // An accessor is no secret, so a stolen token must not profit from the MFA that another token passed.
        const repeated = caller.saltedId === approved.saltedTokenId ? [] : (approved.verifiedMfa ?? []);
        await stepUp([...repeated, ...mfa]);
        release({ ...approved, saltedTokenId: caller.saltedId });
        return {};
      },
    },
  }),
];
