import type { NodeCondition } from './node-subject.ts';

type Spec = Required<Pick<NodeCondition, 'title' | 'effect' | 'remedy' | 'detect'>>;

/** Declares a production check. @param section its anchor in the hardening guide */
export const productionCheck = (
  code: string,
  scope: NodeCondition['scope'],
  section: string,
  spec: Spec,
): NodeCondition => ({ code, scope, severity: 'advice', runbook: `security/hardening.md#${section}`, ...spec });

/** How long before its expiry a certificate fails its check. */
export const EXPIRY_NOTICE_MS = 30 * 86_400_000;
export const ROTATION_GRACE_MS = 3_600_000;
