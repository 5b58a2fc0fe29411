import { field } from './field.ts';
import type { FieldValues } from './field.ts';
import { policyNames } from './token-fields.ts';
import type { tokenFields } from './token-fields.ts';

/** Fields of tokens under the names that they had before they were the same in all auth methods. */
export const olderTokenFields = {
  policies: field.commaStrings('Deprecated: use token_policies.', {
    deprecated: true,
    newerName: 'token_policies',
    spelling: 'policy-name',
  }),
  num_uses: field.int('Deprecated: use token_num_uses.', { deprecated: true, newerName: 'token_num_uses' }),
  ttl: field.duration('Deprecated: use token_ttl.', { deprecated: true, newerName: 'token_ttl' }),
  max_ttl: field.duration('Deprecated: use token_max_ttl.', {
    deprecated: true,
    newerName: 'token_max_ttl',
  }),
  period: field.duration('Deprecated: use token_period.', { deprecated: true, newerName: 'token_period' }),
  bound_cidrs: field.commaStrings('Deprecated: use token_bound_cidrs.', {
    spelling: 'cidr',
    asWritten: true,
    deprecated: true,
    newerName: 'token_bound_cidrs',
  }),
} as const;

/** The newer name of each, for `deprecatedFields` and `describeOlder`. */
export const OLDER_TOKEN_NAMES = {
  policies: 'token_policies',
  num_uses: 'token_num_uses',
  ttl: 'token_ttl',
  max_ttl: 'token_max_ttl',
  period: 'token_period',
  bound_cidrs: 'token_bound_cidrs',
} as const;

type Sent = FieldValues<typeof tokenFields> & Partial<FieldValues<typeof olderTokenFields>>;

/**
 * A restriction that has two names. The newer name wins unless it is empty or 0: clients send that for what the user
 * left out, and it must not lift a restriction that was given by the older name.
 */
export function restrictionOf<T extends number | readonly string[]>(
  newer: T | undefined,
  older: T | undefined,
): T | undefined {
  const isEmpty = typeof newer === 'object' ? newer.every((each) => each === '') : !newer;
  return isEmpty ? (older ?? newer) : newer;
}

/** Sent fields for `applyTokenFields`: the newer names win over the older ones, but see `restrictionOf`. */
export const withNewerNames = (sent: Sent): FieldValues<typeof tokenFields> => ({
  ...sent,
  token_policies: sent.token_policies ?? (sent.policies && policyNames(sent.policies)),
  token_num_uses: restrictionOf(sent.token_num_uses, sent.num_uses),
  token_ttl: restrictionOf(sent.token_ttl, sent.ttl),
  token_max_ttl: restrictionOf(sent.token_max_ttl, sent.max_ttl),
  token_period: restrictionOf(sent.token_period, sent.period),
  token_bound_cidrs: restrictionOf(sent.token_bound_cidrs, sent.bound_cidrs),
});
