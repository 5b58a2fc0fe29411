import { RequestError, badRequest } from '@coffer/sdk';
import { permits, setWriter } from '@coffer/core-authorizer';
import { APPROVAL_HEADER } from '@coffer/core-api';
import type { ControlGroup, HeldRequest } from '@coffer/core-api';
import type { Answered } from '../outcome.ts';
import type { CallerRun, ServingRun } from '../run.ts';
import { isRead } from '../runs-where.ts';
import { previewToken } from '../serve/approved-token.ts';
import { dependencyState, targetState } from '../serve/held-write.ts';
import { writerFor } from '../writer-for.ts';
import { answer } from './wrap.stage.ts';

/**
 * Keeps a request that others have to approve. Its client gets a wrapping token: once they have, unwrapping it does the
 * request.
 *
 * @throws RequestError `bad-request` for what cannot be kept, `invalid-token`
 */
export async function hold(run: ServingRun, controlGroup: ControlGroup): Promise<Answered> {
  const { request, token, operation, services } = run;
  if (!token) throw new RequestError('permission-denied');
  if (request.bodyStream || run.path.rawBody)
    throw badRequest('a request with this type of body cannot wait for control group approval');
  if (token.type === 'batch') throw badRequest('a request with a batch token cannot wait for control group approval');
  const entity = token.entityId === '' ? undefined : await services.identity.entity(token.entityId);
  // Its sender would be unknown, and could approve it by another token.
  if (!entity) throw badRequest('control group approval requires a token with an entity: log in first');
  const { namespace, path, data, wrapTtlSeconds } = request;
  // A request that is held again can be collected as before.
  const before = run.held?.isBoundToEntity ? 'request' : run.held?.isBoundToToken && 'token';
  const binding = ['request', 'token'].find((value) => value === (before || request.headers[APPROVAL_HEADER]));
  const held: HeldRequest = {
    namespace,
    path,
    // Whether it makes something or changes it is seen when it is done.
    operation: operation === 'create' ? 'update' : operation,
    data,
    ...(wrapTtlSeconds === undefined ? {} : { wrapTtlSeconds }),
    ...(run.verifiedMfa.length === 0 ? {} : { verifiedMfa: run.verifiedMfa }),
    saltedTokenId: token.saltedId,
    entityId: entity.id,
    entityName: entity.name,
    ...(token.makerId === undefined ? {} : { makerId: token.makerId }),
    ...(binding === 'request' && { isBoundToEntity: true }),
    ...(binding === 'token' && { isBoundToToken: true }),
    mountUuid: run.route.mount.entry.uuid,
    secret: secretOf(run),
    reason: run.held?.reason,
    controlGroup,
    policyNamespaceId: (run.decision?.policyNamespace ?? token.namespace).id,
    authorizations: [],
  };
  return services.transactor.run(async (transaction) => {
    if (!(await services.tokens.stillGood(transaction, token))) throw new RequestError('invalid-token');
    await run.conditionalWrite?.check(transaction);
    const target = await targetState(run, transaction);
    const dependencies = await dependencyState(run, transaction);
    const whole = { ...held, target, dependencies, token: await previewToken(run, transaction) };
    // A held request is only stored, so it is growth even if it would delete.
    setWriter(transaction, { ...writerFor(run), operation: 'create', effect: 'ordinary' });
    const wrapInfo = await services.wrapping.hold(transaction, whole, request, run.route);
    const response = { wrapInfo, ...(binding && { headers: { [APPROVAL_HEADER]: binding } }) };
    return { ...answer(run, response, [whoseApproval(controlGroup)]), events: ['held'] };
  });
}

function secretOf({ request, path, fields, route, principal, verifiedMfa }: ServingRun): HeldRequest['secret'] {
  const preview = isRead(request.operation) ? undefined : path.preview?.(fields, request);
  if (!preview) return undefined;
  const { prefix: mount } = route.mount;
  const read = {
    namespace: request.namespace,
    path: mount + preview.readPath,
    operation: 'read',
    verifiedMfa,
  } as const;
  return { action: preview.action, mount, name: preview.name, isReadable: permits({ principal }, read) };
}

/** @throws RequestError `permission-denied` for a request that needs approval, if its client only checks for that */
export function denyApprovalCheck({ request, decision, authorizations }: CallerRun): void {
  if (decision?.effect !== 'conditional' || !decision.controlGroup) return;
  if (authorizations || request.headers[APPROVAL_HEADER] !== 'check') return;
  throw new RequestError(
    'permission-denied',
    `permission denied: approval required by ${approvers(decision.controlGroup)}`,
    { detail: { type: 'approval-required', approvers: approvers(decision.controlGroup) } },
  );
}

function approvers({ factors }: ControlGroup): string {
  const asked = factors.map(({ approvals, groupNames, groupIds }) => {
    const groups = [...groupNames, ...groupIds].map((group) => `"${group}"`).join(' or ');
    return `${String(approvals)} of the group ${groups}`;
  });
  return asked.join(', and ');
}

/** For people: in place of the answer they see a token. */
function whoseApproval(controlGroup: ControlGroup): string {
  return (
    `The request requires approval by ${approvers(controlGroup)}. Give the accessor to the approvers. After they ` +
    'approve, unwrap the token to run the request.'
  );
}
