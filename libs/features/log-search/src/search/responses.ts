import { returns, schema } from '@coffer/sdk';

export const entryShape = {
  time: schema.string('When it was logged (RFC 3339).'),
  type: schema.string('`request` or `response`.').optional(),
  error: schema.string('Why the request failed.').optional(),
  auth: schema
    .object('The caller.', {
      display_name: schema.string('Display name of the token.').optional(),
      entity_id: schema.string('ID of its entity.').optional(),
      actor_entity_id: schema.string("For an agent's token: ID of the agent's entity.").optional(),
      token_policies: schema.strings('Its policies.').optional(),
      policy_results: schema
        .object('The authorization decision.', {
          allowed: schema.bool('Whether the policies allowed the request.'),
          reason: schema.string('Why they denied it.').optional(),
        })
        .open()
        .optional(),
    })
    .open()
    .optional(),
  request: schema
    .object('The request.', {
      id: schema.string('ID of the request.').optional(),
      operation: schema.string('Its operation.').optional(),
      path: schema.string('Its path.').optional(),
      reason: schema.string('The reason that the client gave.').optional(),
      remote_address: schema.string('Address of the client.').optional(),
      namespace: schema
        .object('Its namespace.', {
          id: schema.string('ID of the namespace.').optional(),
          path: schema.string('Its path.').optional(),
        })
        .optional(),
    })
    .open(),
};

export const searchResponse = returns.data({
  device: schema.string('The audit device that was searched.'),
  entries: schema.array('The matches, newest first.', {
    node_id: schema.string('The node that logged the entry.'),
    outcome: schema.enum('For a response: whether the request succeeded, was denied, or failed.', [
      'begun',
      'fine',
      'refused',
      'failed',
    ]),
    client_name: schema.string('Name of the client, such as `worker (AppRole)`.').optional(),
    events: schema.strings('What happened, such as `held`. Inferred for entries that lack them.').optional(),
    entry: schema.object('The audit entry, without fields that the device excludes.', entryShape).open(),
  }),
  complete: schema.bool('Whether all logs were searched to their start.'),
  cursor: schema.string('Continues the search.').optional(),
  searched_back_to: schema.string('All later entries were searched (RFC 3339).').optional(),
  damaged_lines: schema.int('Lines that could not be parsed.'),
  unsearched_sites: schema.strings('Other sites that serve requests and were not searched.').optional(),
  silent_nodes: schema.strings('Nodes that did not respond.'),
});
