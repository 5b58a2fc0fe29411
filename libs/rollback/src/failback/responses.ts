import { returns, schema } from '@coffer/sdk';

const snapshotShape = {
  snapshot_path: schema.string('Snapshot of the former state.'),
  node_id: schema.string('The node that has it.'),
};

const requestShape = {
  method: schema.enum('Its method.', ['POST', 'DELETE']),
  path: schema.string('Its path.'),
  body: schema.map('Its body.').optional(),
};

export const objectShape = {
  id: schema.string('ID of the entry.'),
  status: schema.enum('Whether it still needs action.', ['open', 'changed', 'resolved', 'dismissed']),
  impact: schema.string('What its loss affects.'),
  type: schema.string('Type of the object.'),
  namespace: schema.string('Its namespace.'),
  mount: schema.string('Its mount.'),
  name: schema.string('Its name.'),
  change: schema.string('The change that was lost.'),
  details: schema.map('Details, which depend on the type.'),
  remedy: schema.string('What to do.'),
  request: schema.object('The request that repeats the change.', requestShape).nullable(),
  revocations: schema
    .array('Requests in the root namespace that revoke what it has obtained.', requestShape)
    .optional(),
  storage_key: schema.string('Key of the record.'),
  ...snapshotShape,
};

export const reportResponse = returns.data({
  complete: schema.bool('Whether everything that was lost is listed.'),
  incomplete_reasons: schema.strings('Why it is not.'),
  remaining: schema.int('Entries that need action, apart from lost data.'),
  objects: schema.array('The lost changes, unhandled ones first.', objectShape),
  time: schema.string('When the report was made (RFC 3339).'),
  ...snapshotShape,
  fork_wal: schema.int('The last WAL number that both sites had; 0 if unknown.'),
  mounts: schema.array('Lost records by mount.', {
    path: schema.string('Path of the mount.'),
    writes: schema.int('Lost writes.'),
    deletes: schema.int('Lost deletions.'),
  }),
  leases_to_revoke: schema.strings('Leases that only the former state has.'),
  revocations_to_repeat: schema.strings('Leases that ended only in the former state.'),
});
