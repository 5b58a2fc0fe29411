import { field, schema } from '@coffer/sdk';
import type { Infer } from '@coffer/sdk';

/** The request of `POST sys/access/remove`. */
export const REMOVAL_FIELDS = {
  name: field.string('The person: `MOUNT/NAME` such as `userpass/ann`, `entity/NAME`, or an entity ID.', {
    required: true,
    spelling: 'folded',
    asWritten: true,
  }),
  dry_run: field.bool('Only preview the removal.', { default: true }),
  fingerprint: field.string('The `fingerprint` of a preview. The request fails if the name now means somebody else.', {
    protection: 'safety-option',
  }),
  include_services: field.bool('Also revoke or delete what the person set up for services.', { default: false }),
  confirm_self: field.bool('Allow a removal that ends your own token.', { default: false }),
  start_time: field.time('Ignore audit entries before this time, in RFC 3339 or Unix seconds.', {
    protection: 'safety-option',
  }),
};

const ROW = {
  type: schema.string('What it is, such as `entity`, `user`, `token`, `lease`, `membership` or `secret`.'),
  namespace: schema.string('Full path of its namespace; empty for the root namespace.'),
  name: schema.string('Its name or path. Never a credential.'),
  status: schema.enum('`pending` in a preview: it would be removed. `remaining`: the request does not end it.', [
    'pending',
    'removed',
    'failed',
    'remaining',
  ]),
  detail: schema.string('What happens to it, why that failed, or what is left to do. May be empty.'),
};

export const REMOVAL_REPORT = {
  name: schema.string('Unambiguous name of the person.'),
  entity_id: schema.string('ID of their entity. Empty if they have none.'),
  fingerprint: schema.string('Identifies the entity and the users that the name stands for.'),
  dry_run: schema.bool('Whether this is a preview.'),
  self: schema.bool('Whether the removal ends your own token, and so needs `confirm_self`.'),
  removed: schema.bool('Whether all of `access` is known to have ended, and no action is pending or has failed.'),
  access: schema.array('What the person holds. What had ended before is not listed.', ROW),
  services: schema.array('What they set up for services. It remains without `include_services`.', ROW),
  secrets: schema.array(
    'The KV secrets and static roles that they read, and copies of those values: replace these.',
    ROW,
  ),
  remaining: schema.array('What Coffer cannot end, and changes to review.', ROW),
  unknown: schema.strings('What the report may lack, and why.'),
};

export type RemovalRow = Infer<typeof ROW>;
export type RemovalReport = Infer<typeof REMOVAL_REPORT>;
