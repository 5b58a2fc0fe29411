import { returns, schema } from '@coffer/sdk';

const approved = schema.bool('Whether the request has all required approvals.');

export const approvalResponse = returns.data({ approved });

export const requestShape = {
  approved,
  request_operation: schema.string('Operation of the request.'),
  request_path: schema.string('Its path, including the namespace.'),
  request_entity: schema.object('The requester.', {
    id: schema.string('ID of the entity.'),
    name: schema.string('Its name.'),
    aliases: schema.strings('Names of its aliases.'),
  }),
  authorizations: schema.array('The approvals that count.', {
    entity_id: schema.string('ID of the approver.'),
    entity_name: schema.string('Its name.'),
    entity_aliases: schema.strings('Names of its aliases.'),
  }),
};

export const pendingShape = {
  ...requestShape,
  caller_role: schema.enum("The caller's part in the request.", ['requester', 'approver', 'none']),
  namespace_path: schema.string('Namespace of the request.'),
  creation_time: schema.string('When it was made (RFC 3339).'),
  expire_time: schema.string('When it expires (RFC 3339).'),
  factors: schema.array('The factors of its control group.', {
    name: schema.string('Name of the factor.'),
    group_names: schema.strings('Approver groups, by name.'),
    group_ids: schema.strings('Approver groups, by ID.'),
    approvals: schema.int('Approvals given.'),
    approvals_required: schema.int('Approvals required.'),
  }),
};

export const configResponse = returns.data({
  max_ttl: schema.string('How long a request may await approval.'),
});

export const lookupResponse = returns.data({
  creation_path: schema.string('Path of the wrapped request.'),
  creation_time: schema.string('When it was wrapped (RFC 3339).'),
  creation_ttl: schema.int('TTL of the wrapping token, in seconds.'),
});

export const wrappedResponse = returns.data(schema.map('The wrapped data, once it is unwrapped.'), { optional: true });
