/* The requests and reports of `GET sys/access/who` and `GET sys/access/of`. */
import { SYNCED_COPY } from '@coffer/feature-sync';
import { field, schema } from '@coffer/sdk';
import type { Infer } from '@coffer/sdk';

export const REVIEWED = ['create', 'read', 'update', 'patch', 'delete', 'list', 'scan', 'subscribe', 'sudo'] as const;

const COMMON_FIELDS = {
  capability: field.string('Show only rows with this capability.', { allowedValues: REVIEWED }),
  format: field.string('Format of the report.', { default: 'json', allowedValues: ['json', 'csv'] }),
};

export const WHO_FIELDS = {
  path: field.string('A secret, such as secret/shop/prod, or any API path.', { required: true }),
  ...COMMON_FIELDS,
};

export const OF_FIELDS = {
  name: field.string('MOUNT/NAME of a user or role, entity/NAME, group/NAME, or an entity ID.', {
    required: true,
    spelling: 'folded',
    asWritten: true,
  }),
  path: field.string('Decide only this secret or API path. Default: each path pattern of the policies.'),
  ...COMMON_FIELDS,
};

const CLIENT = {
  type: schema.enum('Type of the client.', ['entity', 'user', 'role', 'group', 'token', 'agent']),
  name: schema.string('MOUNT/NAME, entity/NAME, group/NAME, token/DISPLAY_NAME or agent/NAME.'),
  namespace: schema.string("Full path of the client's namespace; empty for the root."),
  entity_id: schema.string('ID of its entity; empty if it has none.'),
  login: schema.string('How it authenticates, or for whom an agent acts; empty if the name says it.'),
  token_policies: schema.strings('Policies of its tokens, without those of the entity and its groups.'),
  tokens: schema.int('Number of its valid service tokens.'),
  last_used: schema.string('Last use of one of these tokens on any path (RFC 3339). It can lag by minutes.').optional(),
};

const CONDITION = {
  type: schema.enum('Type.', ['mfa', 'approval', 'cidr', 'wrapping', 'parameters', 'expiry', 'locked', 'login']),
  capabilities: schema.strings('The capabilities that it applies to.'),
  description: schema.string('The condition in words.'),
};

const GRANT = {
  source: schema.enum('What has the policy.', ['login', 'token', 'entity', 'group', 'creator', 'ceiling']),
  group: schema.string('The group that has the policy; empty for other sources.'),
  via: schema.strings('The subgroups through which the client is a member, its own group first.'),
  policy: schema.string('Name of the policy.'),
  namespace: schema.string('Full path of the namespace of the policy.'),
  line: schema.int('Line of the rule; 0 for the root policy.'),
  rule: schema.string('Path of the rule, with templates filled in.'),
};

const ROW = {
  ...CLIENT,
  path: schema.string("API path or path pattern, relative to the request's namespace."),
  capabilities: schema.strings('What the client may do there, or `deny`.'),
  conditions: schema.array('What its requests must meet.', CONDITION),
  grants: schema.array('The rules that decide.', GRANT),
  last_read: schema
    .string('For `who` on a KV secret: its last read by the client in the audit logs (RFC 3339).')
    .optional(),
  unread_since: schema
    .string('Set instead if the audit logs are complete since then, and have no such read.')
    .optional(),
};

const REPORT = {
  generated_time: schema.string('When the report was made (RFC 3339).'),
  rows: schema.array('One row for each way to authenticate and each path.', ROW),
  escalations: schema.array('Rights with which a client could grant itself access.', {
    ...ROW,
    how: schema.string('What it could do.'),
  }),
  unknown: schema.strings('What the report cannot know, or does not show.'),
};

export const WHO_REPORT = {
  path: schema.string('The API path. For a KV version 2 secret, its data path.'),
  folder: schema
    .string('If a KV secret was named: how the paths of the values below it begin. The report covers them too.')
    .optional(),
  paths: schema.strings('All API paths that were decided, such as those that destroy the secret.'),
  ...REPORT,
  rows_omitted: schema.bool('Whether your policies hide rows, or rules within the folder are not covered.'),
  synced_copies: schema.array('Copies of the secret in external stores.', SYNCED_COPY),
};

export const OF_REPORT = {
  name: schema.string('Name of the client.'),
  entity_id: CLIENT.entity_id,
  disabled: schema.bool('Whether its entity is disabled.'),
  logins: schema.array('Its ways to authenticate.', {
    ...CLIENT,
    identity_policies: schema.strings('Policies of the entity and its groups in that namespace.'),
  }),
  ...REPORT,
};

export type ReviewedCapability = (typeof REVIEWED)[number];
export type ClientFields = Infer<typeof CLIENT>;
export type RowCondition = Infer<typeof CONDITION>;
export type RowGrant = Infer<typeof GRANT>;
export type Row = Infer<typeof ROW>;
export type Report = Infer<typeof REPORT>;
export type WhoReport = Infer<typeof WHO_REPORT>;
export type OfReport = Infer<typeof OF_REPORT>;
