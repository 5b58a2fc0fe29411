import type { ConditionInfo, ConditionType, Finding } from '@coffer/core-api';
import { PART_CONDITIONS } from '@coffer/core-parts';
import type { NamespaceRef } from '@coffer/sdk';
import { inTime } from '../in-time.ts';
import { NODE_CONDITIONS } from './condition-types.ts';
import type { Condition } from './condition.ts';
import { engineConditions } from './engine-conditions.ts';
import type { NodeSubject } from './node-subject.ts';

export interface Query {
  readonly kind: 'conditions' | 'checks';
  readonly within: NamespaceRef;
}

export interface Evaluation {
  /** The codes of the types that were evaluated. Nothing is known about others. */
  readonly codes: readonly string[];
  readonly conditions: readonly Condition[];
}

export const DETECT_MS_MAX: Readonly<Record<Query['kind'], number>> = { conditions: 2000, checks: 20_000 };

export const FAILED: Finding = {
  isUnknown: true,
  message: 'The evaluation failed or timed out.',
  remedy: "Try again. The node's log has the cause.",
};

/** Whether a query asks for a type. */
export const isAsked = ({ kind, within }: Query, { severity, scope }: ConditionInfo): boolean =>
  (severity === 'advice') === (kind === 'checks') && (within.path === '' || scope === 'namespace');

/** Runs the detectors that this node is responsible for in its current role. Never rejects. */
export async function evaluate(
  subject: NodeSubject,
  query: Query,
  onError: (code: string, error: unknown) => void,
): Promise<Evaluation> {
  const { life, parts } = subject;
  const services = life.current;
  const leads = services !== undefined && life.ha().role === 'active';
  const codes: string[] = [];

  async function detect<S>(type: ConditionType<S>, target: S, isResponsible: boolean): Promise<readonly Condition[]> {
    if (!isAsked(query, type) || !(isResponsible || type.scope === 'node')) return [];
    codes.push(type.code);
    const node = type.scope === 'node' ? parts.ha.self.nodeId : undefined;
    try {
      const findings = Promise.resolve(type.detect(target, query.within));
      return (await inTime(findings, DETECT_MS_MAX[query.kind], parts.clock)).map((one) => ({ type, node, ...one }));
    } catch (error) {
      onError(type.code, error);
      return [{ type, node, namespace: query.within, ...FAILED }];
    }
  }

  // The core's services run no background work on a secondary. Checks read its replicated data.
  const runsServices = leads && (query.kind === 'checks' || life.replication?.isWritable !== false);
  const conditions = await Promise.all([
    ...NODE_CONDITIONS.map((type) => detect(type, subject, leads)),
    ...engineConditions(parts.plugins).map((type) => detect(type, subject, runsServices)),
    ...(services ? PART_CONDITIONS.map((type) => detect(type, services, runsServices)) : []),
  ]);
  return { codes, conditions: conditions.flat() };
}

/** Adds a condition of the tenant's namespace for each one of the cluster that stops work there. */
export async function withTenantEffects(
  { life }: NodeSubject,
  all: Evaluation,
  within: NamespaceRef,
): Promise<Evaluation> {
  const conditions = [...all.conditions];
  for (const { type, sinceMs, isUnknown } of all.conditions) {
    const affects = PART_CONDITIONS.find(({ code }) => code === type.code)?.affects;
    if (!(await affects?.(life.unsealed(), within))) continue;
    conditions.push({
      type: { ...type, scope: 'namespace' },
      namespace: within,
      sinceMs,
      isUnknown,
      message: 'Work of this namespace is paused.',
      remedy: 'Ask an operator of the cluster to end the pause.',
    });
  }
  return { ...all, conditions };
}
