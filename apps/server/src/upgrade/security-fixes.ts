import * as affected from './affected-rules.ts';
import type { PolicyIndex } from './policy-index.ts';

/** A stored policy whose holders may lose access through a security fix. */
export interface AffectedPolicy extends affected.PolicyWithRules {
  readonly fix: string;
  readonly change: string;
  readonly remedy: string;
}

interface SecurityFix extends Pick<AffectedPolicy, 'fix' | 'change' | 'remedy'> {
  readonly find: (index: PolicyIndex) => affected.Affected;
}

const FIXES: readonly SecurityFix[] = [
  {
    fix: 'ancestor-restrictions',
    find: affected.ancestorRestrictions,
    change: "The rule's restrictions also hold where a group of a descendant namespace grants the request",
    remedy: "Narrow the rule, or grant the request in the rule's own namespace",
  },
  {
    fix: 'approver-restrictions',
    find: affected.approverRestrictions,
    change: 'Restrictions on sys/control-group/authorize also hold for approvals sent to another namespace',
    remedy: 'Grant approvers update on that path in the namespace whose policy requires the approval',
  },
  {
    fix: 'created-tokens',
    find: affected.createdTokens,
    change:
      "Tokens that a holder creates keep the rule's MFA, approval and CIDR conditions, and by a descendant's grant all its restrictions",
    remedy: 'Let applications log in, or create their tokens with a token that lacks this policy',
  },
  {
    fix: 'sudo-copy',
    find: affected.sudoCopy,
    change: 'With sudo, copy, move and recover obey the restrictions on reading the source',
    remedy: 'Use a token without the restriction for those secrets',
  },
  {
    fix: 'detailed-lists',
    find: affected.detailedLists,
    change: 'Detailed lists and policy previews obey all restrictions on the ordinary list and read',
    remedy: 'Grant the ordinary list and read to clients that need the details',
  },
  {
    fix: 'scan',
    find: affected.scans,
    change: 'SCAN omits or denies what has a restricted list',
    remedy: 'Grant list without restrictions on the prefixes that clients must scan',
  },
  {
    fix: 'revoke-batch',
    find: affected.batchRevocations,
    change: 'auth/token/revoke-batch obeys all restrictions on revoke and revoke-accessor',
    remedy: 'Leave one of those two paths unrestricted',
  },
  {
    fix: 'search',
    find: affected.searches,
    change: 'Search omits a secret of which only the subkeys may be read',
    remedy: 'Grant read or list on its metadata if it should be found',
  },
  {
    fix: 'events',
    find: affected.events,
    change: 'A rule that requires approval or response wrapping withholds its events',
    remedy: 'Give subscribers a token without that requirement',
  },
  {
    fix: 'own-mfa-enrollment',
    find: affected.ownEnrollment,
    change: 'A trailing wildcard does not let users enroll themselves in a TOTP method that their policies require',
    remedy: 'Add a rule for the exact generate path, or have an administrator enroll them',
  },
  {
    fix: 'own-mfa-method',
    find: affected.ownMethod,
    change:
      "Changing a method that one's policies require, destroying one's own secret or merging one's entity, needs that method",
    remedy: 'Send X-Vault-MFA, or have another administrator do it',
  },
  {
    fix: 'managed-keys',
    find: affected.managedKeys,
    change:
      'Adding a managed key to a mount needs update on the key, and sudo for a PKCS#11 key. Deleting a listed key needs that for all types',
    remedy: 'Grant that on sys/managed-keys/TYPE/NAME if the holders assign keys',
  },
  {
    fix: 'mount-config',
    find: affected.mountConfig,
    change: "Parameter constraints on a mount's settings also apply within config of a new mount",
    remedy: 'Omit the setting when enabling a mount, or allow its value',
  },
  {
    fix: 'wrapping-ttl',
    find: affected.wrappingTtls,
    change: 'Of rules for one path, the smallest max_wrapping_ttl counts, and a min_wrapping_ttl of 0 lifts no other',
    remedy: 'Give the rules the same limits',
  },
  {
    fix: 'denied-values',
    find: affected.deniedValues,
    change: 'A denied value is also denied as an item of a comma-separated string',
    remedy: 'Check that clients send no such string, or use allowed_parameters',
  },
  {
    fix: 'template-values',
    find: affected.templateValues,
    change:
      'From 0.6.0 on, the rule also restricts callers whose template value is empty or has a slash, backslash, brace or wildcard',
    remedy: 'If such callers need the access of the wider rule, grant it in the templated rule too',
  },
  {
    fix: 'retire-batch-keys',
    find: affected.keyRetirement,
    change: 'From 0.6.0 on, a rule for the lease prefix "auth" alone never allows retiring batch token keys',
    remedy: 'Grant update on sys/leases/revoke-prefix/auth/*',
  },
];

/** One entry for each fix and policy. */
export function affectedPolicies(index: PolicyIndex): readonly AffectedPolicy[] {
  return FIXES.flatMap(({ find, ...fix }) => affected.policiesOf(find(index)).map((policy) => ({ ...fix, ...policy })));
}
