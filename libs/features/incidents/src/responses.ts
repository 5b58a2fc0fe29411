import { SYNCED_COPY } from '@coffer/feature-sync';
import { returns, schema } from '@coffer/sdk';

const namespace = schema.string('Full path of the namespace; empty for the root namespace.');

const token_label = schema.string('Label of the token in `tokens`.');

const read_time = schema.string('When it was read (RFC 3339).');

const resultShape = {
  status: schema.string('Its present state.'),
  error: schema.string('The cause, with the status `failed`.').optional(),
};

const locatedShape = {
  namespace,
  path: schema.string('Path within the namespace.'),
};

const heldShape = {
  ...resultShape,
  ...locatedShape,
  synced_copies: schema.array('Its copies at sync destinations, if any.', SYNCED_COPY).optional(),
  remedy: schema.string('What to do before it is rotated, or about its open sessions.').optional(),
};

const readShape = { ...heldShape, read_time };

const rotation = schema
  .enum('For a secret with a rotation: whether the values that leaked are replaced and revoked.', [
    'pending',
    'rotated',
    'unknown',
  ])
  .optional();

export const reportResponse = returns.data(
  {
    generated_time: schema.string('When the report was made (RFC 3339).'),
    subject_type: schema.string('`token`, `accessor`, `entity` or `value`.'),
    device: schema.string('The audit device that was searched. Empty if no device writes to files.'),
    complete: schema.bool('Whether the audit log covers the whole period, and all mounts were searched.'),
    contained: schema.bool('Whether the report is complete and no access remains.'),
    warnings: schema.strings('Gaps in the report, and advice.'),
    still_exposed: schema.array('What still needs action.', {
      ...locatedShape,
      type: schema.string('Type of the object.'),
      id: schema.string('Its ID.'),
      status: schema.string('Its present state.'),
      remedy: schema.string('What to do.'),
      operation: schema.string('Operation of a request that needs review.').optional(),
      count: schema.int('Number of such requests, or of hidden objects.').optional(),
      time: schema.string('Time of the last one.').optional(),
      token_label: token_label.optional(),
    }),
    nodes: schema.array('The nodes whose logs were searched.', {
      node_id: schema.string('ID of the node.'),
      responded: schema.bool('Whether it responded.'),
      start_time: schema.string('Start of the period that its log covers.').nullable(),
      end_time: schema.string('End of that period.').nullable(),
    }),
    tokens: schema.array('The tokens of the subject, and their descendants.', {
      ...resultShape,
      label: schema.string('Name of the token within this report.'),
      parent: schema.string('Label of its parent.'),
      type: schema.string('`service` or `batch`.'),
      client_name: schema.string('Name of the client, such as `worker (AppRole)`.').optional(),
      display_name: schema.string('Name of its holder.'),
      entity_id: schema.string('ID of its entity.'),
      issue_time: schema.string('When it was created.').nullable(),
      expire_time: schema.string('When it expires.').nullable(),
    }),
    leases: schema.array('The leases that they obtained, or that have the value.', {
      ...resultShape,
      namespace,
      lease_id: schema.string('ID of the lease.'),
      token_label,
      remedy: schema.string('What to do.').optional(),
    }),
    credentials: schema.array('Other credentials that they obtained.', {
      ...resultShape,
      ...locatedShape,
      type: schema.string('Type of the credential.'),
      id: schema.string('Its ID.'),
      token_label,
      issue_time: schema.string('When it was issued.'),
      remedy: schema.string('What to do.').optional(),
    }),
    static_roles: schema.array('The static roles that they read.', {
      ...readShape,
      passwords: schema.int('2 for a role with alternating users. A response replaces both.').optional(),
    }),
    secrets: schema.array('The secrets that they read.', {
      ...readShape,
      rotation,
    }),
    copies: schema.array('The KV secrets, static roles and configurations that hold a leaked value, or once did.', {
      ...heldShape,
      type: schema.enum('What it is.', ['secret', 'static-role', 'configuration']),
      keys: schema.strings('The keys that have the value, if you may read the secret.').optional(),
      versions: schema.array('The stored versions that have it.', schema.int('A version.')).optional(),
      rotation,
      readers: schema
        .array('For a leaked value: the clients that read it there, the last one first.', {
          client_name: schema.string('Name of the client.'),
          entity_id: schema.string('ID of its entity; empty if it has none.'),
          count: schema.int('Number of its reads.'),
          last_time: schema.string('Time of the last one.'),
          remote_address: schema.string('Address of the last one.'),
        })
        .optional(),
    }),
    hidden: schema.int('Number of copies, leases and requests that are left out, since you may not see them.'),
    requests: schema.array('Their requests, oldest first.', {
      ...locatedShape,
      time: schema.string('When the request was made.'),
      node_id: schema.string('The node that served it.'),
      request_id: schema.string('ID of the request.'),
      token_label,
      operation: schema.string('Its operation.'),
      outcome: schema.string('`fine`, `refused` or `failed`.'),
      held: schema.bool('Set if it had to wait for approval, and so read or changed nothing.').optional(),
      remote_address: schema.string('Address of the client.'),
    }),
  },
  { contentTypes: ['text/csv'] },
);

export const markShape = {
  read_time: schema.string('When a leaked token read it (RFC 3339); null for a copy of a leaked value.').nullable(),
  marked_time: schema.string('When it was marked as exposed (RFC 3339).'),
};

export const exposureResponse = returns.data({
  exposed: schema.bool('Whether the secret is exposed; null if only a token that may read it can tell.').nullable(),
  ...schema.partial(markShape),
});
