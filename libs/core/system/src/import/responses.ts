import { returns, schema } from '@coffer/sdk';

export const remainderShape = {
  what: schema.string('Kind of object.'),
  count: schema.int('Their number.'),
  why: schema.string('The reason.'),
  remedy: schema.string('What to do.'),
};

export const partShape = {
  name: schema.string('Name of the component.'),
  came_at: schema.string('When it was last imported (RFC 3339).').nullable(),
  skipped: schema.bool('Whether changes in the source are not applied.'),
  changes: schema
    .object('Changes since the last import.', {
      create: schema.int('Objects to create.'),
      update: schema.int('Objects to update.'),
      delete: schema.int('Objects to delete.'),
    })
    .nullable(),
  conflicts: schema.array('Objects that were changed in Coffer.', {
    object: schema.string('Name of the object.'),
    reason: schema.string('The conflict.'),
  }),
  comes: schema.record('Number of objects to import, by kind.', schema.int()),
  stays: schema.array('What cannot be imported.', remainderShape),
  unneeded: schema.array('What need not be imported.', remainderShape),
};

export const jobResponse = returns.data({
  state: schema.enum('State of the job.', [
    'none',
    'reading',
    'locked',
    'surveying',
    'ready',
    'running',
    'done',
    'verifying',
    'verified',
    'failed',
  ]),
  source: schema.string('`snapshot`, `audit log`, or the address of a server.'),
  begun_at: schema.string('When it started (RFC 3339).').nullable(),
  begun_by: schema.string('Display name of the token that started it.'),
  received_bytes: schema.int('Bytes uploaded so far.'),
  keys_needed: schema.int('Number of unseal keys that open the source.'),
  error: schema.string('Why the last step failed.'),
  parts: schema.array('The plan, by component.', partShape),
  current: schema
    .object('The component in progress.', {
      name: schema.string('Its name.'),
      count: schema.int('Objects processed.'),
    })
    .nullable(),
  results: schema.array('The results, by component.', {
    name: schema.string('Name of the component.'),
    made: schema.int('Objects created.'),
    updated: schema.int('Objects updated.'),
    deleted: schema.int('Objects deleted.'),
    there: schema.int('Objects that existed already.'),
    refused: schema.int('Objects rejected.'),
    failures: schema.array('The first rejected objects.', {
      path: schema.string('Path of the object.'),
      reason: schema.string('Why it was rejected.'),
    }),
    warned: schema.int('Number of warnings.').optional(),
    warnings: schema
      .array('The first warnings.', {
        object: schema.string('Name of the object.'),
        message: schema.string('The warning.'),
      })
      .optional(),
  }),
  dry_run: schema.bool('Whether the results are those of a dry run.'),
  verifies: schema.bool('Whether the job is a verification.'),
  verification: schema
    .object('Report of a verification.', {
      result: schema.enum('Its result.', ['passed', 'different', 'incomplete']),
      tables: schema.array('Its tables.', {
        title: schema.string('Title of the table.'),
        columns: schema.strings('Its headings.'),
        rows: schema.array('Its rows.', schema.array('', schema.union('', [schema.string(), schema.float()]))),
        omitted: schema.int('Number of further rows.'),
      }),
    })
    .nullable(),
});
