import { RequestError, badRequest, definePath, field } from '@coffer/sdk';
import type { JsonObject, PathDeclaration, Response } from '@coffer/sdk';
import { coreContext } from '@coffer/core-api';
import { askedPaths } from '../asked-paths.ts';
import { addressOf } from '../client-address.ts';
import type { Asked } from './explain.ts';
import type { AskedOf, Explainer, Told } from './explainer.ts';

const OPERATIONS = ['read', 'create', 'update', 'patch', 'delete', 'list', 'scan'] as const;

/** `sys/internal/explain`: why a request is allowed or refused. */
export const explainPaths: readonly PathDeclaration<Explainer>[] = [
  definePath('internal/explain', {
    fields: {
      path: field.string('The path of the request.', { required: true }),
      operation: field.string('What is done there; "write" stands for create and update.', {
        default: 'read',
        allowedValues: [...OPERATIONS, 'write'],
      }),
      parameters: field.map('The parameters of the request.', { secret: true, default: {} }),
      wrap_ttl: field.duration('For how long the answer is to be wrapped.'),
      client_address: field.string("The client's address; left out, that of who asks."),
      accessor: field.string('Accessor of the token that sends it; left out, the own one.'),
      policies: field.commaStrings('In the place of an accessor: the policies of the token, as an audit log has them.'),
      entity_id: field.string('Beside "policies": the entity of the token.', { default: '' }),
    },
    help: {
      synopsis: 'Says which rule of which policy decides of a request, and what would grant it.',
      description:
        'Nothing is done at the path. About other tokens it tells who may use sys/capabilities-accessor, and of their policies only those that the caller may read.',
    },
    update: {
      summary: 'Why a request is allowed or refused',
      runs: 'any',
      handler: async (explainer: Explainer, fields, context): Promise<Response> => {
        const { token, acl, request } = coreContext(context);
        if (!token || !acl) throw new RequestError('permission-denied');
        const [sent = ''] = askedPaths('path', [fields.path ?? '']);
        const path = sent.replace(/^\/+(v1\/+)?/, '');
        if (path === '') throw badRequest('path: expected the path of a request');
        const { remoteAddress } = request.connection;
        const asked: AskedOf = {
          namespace: request.namespace,
          path,
          operations: operationsOf(fields.operation),
          data: fields.parameters as JsonObject,
          wrapTtlSeconds: fields.wrap_ttl,
          address: addressOf(fields.client_address, remoteAddress),
        };
        const asker = { token, acl, connection: request.connection };
        const { accessor, policies = [], entity_id: entityId } = fields;
        const told = await (accessor
          ? explainer.other(asker, accessor, asked)
          : policies.length > 0
            ? explainer.like(asker, { policies, entityId }, asked)
            : explainer.own(asker, asked));
        return { data: { path, operation: fields.operation, ...described(told) } };
      },
    },
  }),
];

/** @throws RequestError `bad-request` */
function operationsOf(text: string): readonly Asked['operation'][] {
  if (text === 'write') return ['create', 'update'];
  const operation = OPERATIONS.find((known) => known === text);
  if (!operation) throw badRequest(`operation: expected ${OPERATIONS.join(', ')} or write, found "${text}"`);
  return [operation];
}

function described({ allowed, reason, message, rules, grant, ...told }: Told): Record<string, unknown> {
  const { secretPath, perhapsAt } = told;
  const mayBeElsewhere = `If this is a key-value store of version 2, the secret is at "${perhapsAt ?? ''}": ask for that path.`;
  return {
    ...(secretPath === undefined ? {} : { secret_path: secretPath }),
    allowed,
    reason,
    message,
    rules,
    ...(grant && 'policy' in grant ? { grant: grant.policy } : {}),
    ...(grant && 'advice' in grant
      ? { advice: grant.advice }
      : perhapsAt === undefined
        ? {}
        : { advice: mayBeElsewhere }),
  };
}
