import type { StoredPolicy } from '@coffer/core-api';
import { isRecordOf, keyPages, placeOf } from '@coffer/core-records';
import { loopShare, withoutEndSlashes } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import type { ParsingBackend } from '@coffer/storage';
import { builtIn, load, parseLoaded } from './loaded-policy.ts';
import type { ParsedPolicy } from './parse-policy.ts';
import { POLICY_RECORDS, historyKey, recordKey } from './policy-service.ts';
import { isDeny } from './rule.ts';
import type { PathRule } from './rule.ts';

const POLICIES_PER_PAGE = 32;
export const WILDCARD = /[*+]|\{\{/;
/** Any other member of a rule may restrict what another policy grants. */
const GRANTING = new Set(['path', 'capabilities', 'line', 'warnings', 'expiresMs']);

type Store = Pick<ParsingBackend, 'keys' | 'getParsed'>;

/** Whether a rule denies, or has conditions. */
export const restricts = (rule: PathRule): boolean =>
  isDeny(rule) || Object.entries(rule).some(([member, value]) => value !== undefined && !GRANTING.has(member));

/** Only the most specific rule for a path applies, so a narrow rule can hide a wider one. Errs towards true. */
function mayHide(rule: PathRule, other: PathRule): boolean {
  const grantsMore = [...other.capabilities].some((capability) => !rule.capabilities.has(capability));
  if (rule.path === other.path || isDeny(other) || !grantsMore) return false;
  const [own = '', theirs = ''] = [rule, other].map(({ path }) => withoutEndSlashes(path.split(WILDCARD, 1).join()));
  return (
    (WILDCARD.test(other.path) ? own.startsWith(theirs) : own === theirs) ||
    (rule.path.includes('{{') && theirs.startsWith(own))
  );
}

/** The prefixes of the paths that a policy may let anybody write to. An exact path without `sudo` ends with a space. */
export const writablePrefixes = (policy: StoredPolicy): readonly string[] =>
  load(policy)
    .parsed.rules.filter(({ capabilities }) =>
      (['create', 'update', 'patch'] as const).some((one) => capabilities.has(one)),
    )
    .map(({ path, capabilities }) => (capabilities.has('sudo') ? path : `${path} `).split(WILDCARD, 1).join());

/** The records that a write or a deletion of a policy changes. */
export const policyKeys = (namespaceId: string, name: string): readonly string[] => [
  recordKey(namespaceId, name),
  historyKey(namespaceId, name),
];

/** Why a token could do more without this policy; undefined if none could. */
export function whyDeletionMayGrant(policy: ParsedPolicy, all: Iterable<ParsedPolicy>): string | undefined {
  if (policy.rules.some(restricts))
    return 'It has rules that restrict other policies, so deleting it could grant access.';
  for (const other of all)
    if (other !== policy && other.rules.some((wider) => policy.rules.some((rule) => mayHide(rule, wider))))
      return `Deleting it could grant access to tokens that also have the policy "${other.name}".`;
  return undefined;
}

/** By storage key, with paths from the root namespace. */
async function readPolicies(store: Store, namespaces: readonly NamespaceRef[]): Promise<Map<string, ParsedPolicy>> {
  const policies = new Map<string, ParsedPolicy>();
  for (const { id, path } of namespaces) {
    const prefix = `${placeOf(id)}${POLICY_RECORDS}${id}/`;
    const add = (key: string, policy: ParsedPolicy | undefined): void => {
      if (policy)
        policies.set(key, {
          name: path + policy.name,
          rules: policy.rules.map((rule) => ({ ...rule, path: path + rule.path })),
        });
    };
    add(`${prefix}default`, builtIn(id, 'default')?.parsed);
    for await (const keys of keyPages(store, prefix, POLICIES_PER_PAGE)) {
      for (const key of keys) add(key, (await store.getParsed(key, parseLoaded))?.parsed);
      await loopShare();
    }
  }
  return policies;
}

/** `whyDeletionMayGrant` by storage key; undefined for other records. Reads all policies once, when first needed. */
export function policyDeletionCheck(
  store: Store,
  namespaces: readonly NamespaceRef[],
): (key: string) => Promise<string | undefined> {
  let reading: ReturnType<typeof readPolicies> | undefined;
  return async (key) => {
    if (!isRecordOf(key, POLICY_RECORDS)) return undefined;
    const policies = await (reading ??= readPolicies(store, namespaces));
    const policy = policies.get(key);
    return policy ? whyDeletionMayGrant(policy, policies.values()) : 'It could not be checked.';
  };
}
