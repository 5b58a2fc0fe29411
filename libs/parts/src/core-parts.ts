import { activity } from '@coffer/core-activity';
import type { ConditionType } from '@coffer/core-api';
import { audit } from '@coffer/core-audit';
import { events } from '@coffer/core-events';
import { clients, identity } from '@coffer/core-identity';
import { leases } from '@coffer/core-leases';
import { lockout } from '@coffer/core-lockout';
import { managedKeys } from '@coffer/core-managed-keys';
import { mfa } from '@coffer/core-mfa';
import { dependents, mounts } from '@coffer/core-mounts';
import { namespaces } from '@coffer/core-namespaces';
import { passwords } from '@coffer/core-passwords';
import { externalPlugins } from '@coffer/core-plugins';
import { authorizer, capabilities, owners, policies } from '@coffer/core-policies';
import { quotas, tenantQuotas } from '@coffer/core-quotas';
import { receipts } from '@coffer/core-receipts';
import { router } from '@coffer/core-router';
import { secrets } from '@coffer/core-secrets';
import { tokens } from '@coffer/core-tokens';
import { controlGroups, wrapping } from '@coffer/core-wrapping';
import {
  accessReview,
  approvers,
  evaluations,
  explanations,
  ownerChecks,
  policyTrials,
  policyUsage,
  policyUses,
} from '@coffer/feature-access-review';
import { incidents } from '@coffer/feature-incidents';
import { secretRotations } from '@coffer/feature-kv-rotation';
import { auditSearch, auditVerify } from '@coffer/feature-log-search';
import { sync } from '@coffer/feature-sync';
import { usage } from '@coffer/feature-usage';

/**
 * All services of the core: the one list that an unsealed node is made from. Its order says nothing: each part names
 * those that it needs.
 */
export const CORE_PARTS = [
  accessReview,
  activity,
  audit,
  auditSearch,
  auditVerify,
  authorizer,
  capabilities,
  clients,
  controlGroups,
  dependents,
  events,
  explanations,
  evaluations,
  externalPlugins,
  identity,
  incidents,
  leases,
  lockout,
  managedKeys,
  mfa,
  mounts,
  namespaces,
  ownerChecks,
  owners,
  passwords,
  policies,
  policyTrials,
  policyUsage,
  approvers,
  policyUses,
  quotas,
  receipts,
  router,
  secretRotations,
  secrets,
  sync,
  tenantQuotas,
  tokens,
  usage,
  wrapping,
] as const;

type Part = (typeof CORE_PARTS)[number];

/** The services of one unsealed node, by the names of their parts. */
export type PartServices = { readonly [P in Part as P['name']]: ReturnType<P['make']>['service'] };

export const PART_CONDITIONS: readonly ConditionType<PartServices>[] = CORE_PARTS.flatMap(
  (part: Part): readonly ConditionType<PartServices>[] => part.conditions,
);
