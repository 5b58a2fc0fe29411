import { hash } from 'node:crypto';
import type { ConditionInfo } from '@coffer/core-api';
import { isWithin } from '@coffer/core-router';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { NodeReport } from './cluster-conditions.ts';
import type { Condition } from './condition.ts';
import { FAILED } from './evaluate.ts';

const FINGERPRINT_LENGTH = 22;

export interface CheckResult {
  readonly result: 'passed' | 'failed' | 'unknown';
  readonly findings: readonly Condition[];
  /** They tell findings apart, so that an acknowledgement covers no later one. */
  readonly fingerprints: readonly string[];
  /** Whether it ran wherever it has to. Otherwise there may be findings that nobody has seen. */
  readonly isComplete: boolean;
}

function fingerprint({ node, namespace, path, message }: Condition, reports: readonly NodeReport[]): string {
  // With database storage, a node has a new ID after each start.
  const address = reports.find((report) => report.node.nodeId === node)?.node.clusterAddress;
  return hash('sha256', JSON.stringify([address, namespace?.id, path, message]), 'base64').slice(0, FINGERPRINT_LENGTH);
}

/** A finding for each node that should have run the check, and has not. */
function missingReports(type: ConditionInfo, reports: readonly NodeReport[]): readonly Condition[] {
  const unknown = { type, isUnknown: true, remedy: 'Resolve the conditions, and finish any upgrade.' };
  const leaders = reports.filter(({ isLeader }) => isLeader);
  // With database storage, only the leader knows which nodes there are.
  if (leaders.length === 0) return [{ ...unknown, message: 'No active node responded.' }];
  const silent = (type.scope === 'node' ? reports : leaders).filter(({ codes }) => !codes.includes(type.code));
  return silent.map(({ node }) =>
    type.scope === 'node'
      ? { ...unknown, node: node.nodeId, message: 'The node did not run this check.' }
      : { ...unknown, message: 'The active node did not run this check.' },
  );
}

export function checkResult(type: ConditionInfo, reports: readonly NodeReport[], within: NamespaceRef): CheckResult {
  const reported = reports
    .flatMap(({ conditions }) => conditions)
    .filter((one) => one.type.code === type.code && isWithin(one.namespace ?? ROOT_NAMESPACE, within));
  const missing = missingReports(type, reports);
  const findings = [...reported, ...missing];
  const isComplete = missing.length === 0 && reported.every(({ message }) => message !== FAILED.message);
  const fingerprints = findings.map((one) => fingerprint(one, reports));
  const failure = findings.every(({ isUnknown }) => isUnknown) ? 'unknown' : 'failed';
  return { result: findings.length === 0 ? 'passed' : failure, findings, fingerprints, isComplete };
}
