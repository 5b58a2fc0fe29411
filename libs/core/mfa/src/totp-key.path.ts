import { coreContext } from '@coffer/core-api';
import { RequestError, badRequest, definePath, field } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import { keyForUser } from './enrolment.ts';
import type { MfaService } from './mfa-service.ts';
import type { TotpMethod } from './records.ts';

const methodField = field.string('Id of the method.', { required: true });
const entityField = field.string('Id of the entity.', { required: true });

/** A method of the request's namespace, or of one above. @throws RequestError `bad-request` */
export async function methodOf(
  service: MfaService,
  id: string | undefined,
  context: RequestContext,
): Promise<TotpMethod> {
  if (!id) throw badRequest('missing method ID');
  const { methods } = await service.inForce(coreContext(context).transaction, context.request.namespace);
  const method = methods.find((known) => known.id === id);
  if (!method) throw badRequest(`configuration for method ID "${id}" does not exist`);
  return method;
}

async function generate(
  service: MfaService,
  methodId: string | undefined,
  entityId: string | undefined,
  context: RequestContext,
): Promise<Response> {
  const method = await methodOf(service, methodId, context);
  if (!entityId) throw badRequest('missing entityID');
  // The key outlives the agent's token, and is the person's second factor at every login.
  if (context.caller?.actsForAnother)
    throw new RequestError('permission-denied', 'an agent gets no TOTP key while it acts for a person');
  const enrolled = await service.enrol(coreContext(context).transaction, context.request.namespace, method, entityId);
  if (enrolled) return keyForUser(method, enrolled.key, enrolled.entity, context);
  context.warn(`Entity already has a secret for MFA method "${method.name}"`);
  return {};
}

/** Keys of users, below `identity/mfa/method/totp`. */
export const totpKeyPaths: readonly PathDeclaration<MfaService>[] = [
  definePath('mfa/method/totp/generate', {
    fields: { method_id: methodField },
    help: { synopsis: 'Gives the caller a key, unless there is one.' },
    secretAnswer: true,
    update: {
      summary: 'Make a key for the caller',
      handler: (service: MfaService, { method_id: methodId }, context) =>
        generate(service, methodId, coreContext(context).token?.entityId, context),
    },
  }),
  definePath('mfa/method/totp/admin-generate', {
    fields: { method_id: methodField, entity_id: entityField },
    help: { synopsis: 'Gives an entity a key, unless there is one.' },
    secretAnswer: true,
    update: {
      summary: 'Make a key for an entity',
      handler: (service: MfaService, { method_id: methodId, entity_id: entityId }, context) =>
        generate(service, methodId, entityId, context),
    },
  }),
  definePath('mfa/method/totp/admin-destroy', {
    fields: { method_id: methodField, entity_id: entityField },
    help: { synopsis: 'Takes the key of an entity away, so that it can get another one.' },
    update: {
      summary: 'Remove the key of an entity',
      handler: async (
        service: MfaService,
        { method_id: methodId, entity_id: entityId },
        context,
      ): Promise<undefined> => {
        const method = await methodOf(service, methodId, context);
        if (!entityId) throw badRequest('missing entity ID');
        await service.dismiss(coreContext(context).transaction, context.request.namespace, method, entityId);
      },
    },
  }),
  definePath('mfa/method/totp/self-enroll', {
    fields: {
      mfa_request_id: field.string('Id of the login that waits for its second factor.', { required: true }),
      mfa_method_id: methodField,
    },
    help: {
      synopsis: 'Gives a user without a key one during the login.',
      description: 'The key counts once sys/mfa/validate has seen a code of it.',
    },
    unauthenticated: true,
    secretAnswer: true,
    update: {
      summary: 'Make a key for the user who logs in',
      handler: async (service: MfaService, sent, context): Promise<Response> => {
        const { mfa_request_id: requestId, mfa_method_id: methodId } = sent;
        if (!requestId) throw badRequest('missing request ID');
        if (!methodId) throw badRequest('missing method ID');
        const { transaction } = coreContext(context);
        const made = await service.enrolWhileWaiting(transaction, context.request.namespace, requestId, methodId);
        return keyForUser(made.method, made.key, made.entity, context);
      },
    },
  }),
];
