/* What the dry run of a restore returns. */
import { schema } from '@coffer/sdk';
import type { Infer } from '@coffer/sdk';

/** In the order of the list. */
export const PREVIEW_OUTCOMES = ['kept', 'repeated', 'not_repeated', 'rolled_back', 'left_behind'] as const;

const objectShape = {
  outcome: schema.enum(
    'What becomes of it. rolled_back is a change of access that is no revocation, such as the deletion of a user. ' +
      'left_behind stays in another system, and is listed in sys/storage/raft/restore-leftovers.',
    PREVIEW_OUTCOMES,
  ),
  kind: schema.string('Such as password or revoked token.'),
  namespace: schema.string('The path of its namespace.'),
  mount: schema.string('The path of its mount.'),
  name: schema.string('Its name in Coffer.'),
  details: schema.map('Its other names, such as the username in another system.').optional(),
  remedy: schema.string('What to do about it after the restore.').optional(),
};

const count = schema.int('The number of objects.');

export const previewShape = {
  complete: schema.bool('Whether it is known that no revoked credential would be valid again.'),
  kept: schema.record('What would not be rolled back, by kind.', count),
  repeated: schema.record('The revocations that would be repeated, by kind.', count),
  not_repeated: schema.record('The revocations that would be undone, by kind.', count),
  objects: schema.array('Up to 1,000 objects of each kind.', objectShape),
  omitted_count: schema.int('The number of further objects.'),
};

export type PreviewedObject = Infer<typeof objectShape>;
export type RestorePreview = Infer<typeof previewShape>;
