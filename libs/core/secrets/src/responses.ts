import { DEPENDENTS_REPORT } from '@coffer/core-api';
import { returns, schema } from '@coffer/sdk';

export const searchResponse = returns.keyInfo({
  custom_metadata: schema.keyValues('Custom metadata of the secret.').nullable(),
});

export const transferResponse = returns.data({
  dry_run: schema.bool('Whether nothing was changed.'),
  secrets: schema.array('The secrets concerned.', {
    from: schema.string('Source path.'),
    to: schema.string('Destination path.'),
    versions: schema.int('Number of versions.'),
    replaces: schema.int('Number of versions overwritten at the destination.').optional(),
  }),
  cas: schema.string('In a dry run that replaces secrets of KV version 2: the value for check-and-set.').optional(),
  ...DEPENDENTS_REPORT,
});
