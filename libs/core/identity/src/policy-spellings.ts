import { isDeepStrictEqual } from 'node:util';
import { badRequest, policyName, policyNames } from '@coffer/sdk';

/** The policies of an entity or a group. */
export interface WithPolicies {
  /** As tokens have them (`policyName`). */
  readonly policies: readonly string[] | null;
  /** As they were sent, for reads only: Terraform compares them with its configuration. */
  readonly policySpellings?: readonly string[];
}

/** What to store of a list of policies. @throws RequestError `bad-request` for `root` */
export function storedPolicies(sent: readonly string[]): WithPolicies & { readonly policies: readonly string[] } {
  const policies = policyNames(sent);
  if (policies.includes('root')) throw badRequest('policies cannot contain root');
  const spellings = new Set(sent.map((name) => name.trim()).filter((name) => policyName(name) !== ''));
  return { policies, policySpellings: [...spellings].sort() };
}

/** The first spelling of each policy, which is what Vault keeps for a group. */
export const firstSpellings = (sent: readonly string[]): readonly string[] =>
  [...Map.groupBy(sent, policyName).values()].flatMap((spellings) => spellings.slice(0, 1));

/** Stored spellings may be out of date: they count only while they name the same policies. */
export const shownPolicies = ({ policies, policySpellings }: WithPolicies): readonly string[] | null =>
  policySpellings && isDeepStrictEqual(policyNames(policySpellings), policies) ? policySpellings : policies;
