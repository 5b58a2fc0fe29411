import type { Acl, Decision } from '@coffer/core-api';
import { deny } from '@coffer/core-authorizer';

/** What the root policy grants: everything. */
export const ROOT_ACL: Acl = {
  decide: () => ROOT_DECISION,
  capabilities: () => ['root'],
  conditions: () => [],
  touches: () => true,
  describe: () => ({ root: true, exactPaths: {}, globPaths: {} }),
};

/** What a token may do whose entity is disabled or gone: nothing, whatever its policies grant. */
export const BARRED_ACL: Acl = {
  decide: () => deny('entity-disabled', 'the entity of the token is disabled or deleted'),
  capabilities: () => ['deny'],
  conditions: () => [],
  touches: () => false,
  describe: () => ({ root: false, exactPaths: {}, globPaths: {} }),
};

const ROOT_DECISION: Decision = Object.freeze({
  effect: 'permit',
  sudo: true,
  root: true,
  grantingPolicies: [{ name: 'root', namespaceId: 'root' }],
  reason: 'the root policy grants everything',
});
