import type { ConditionInfo } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { checkResult } from './check-results.ts';
import type { NodeReport } from './cluster-conditions.ts';
import { FAILED } from './evaluate.ts';

const type: ConditionInfo = { code: 'a', severity: 'advice', scope: 'node', effect: '', remedy: '', runbook: '' };

const report = (nodeId: string, more: Partial<NodeReport> = {}): NodeReport => ({
  node: { nodeId, apiAddress: '', clusterAddress: 'https://one:8201' },
  isLeader: true,
  peers: [],
  codes: ['a'],
  conditions: [],
  ...more,
});
const silent = report('2', { isLeader: false, codes: [] });

it.each([
  ['all nodes ran it', 'node', [report('1')], 'passed'],
  ['a node did not run it', 'node', [report('1'), silent], 'unknown'],
  ['only the leader has to run it', 'cluster', [report('1'), silent], 'passed'],
  ['the leader does not know it', 'cluster', [report('1', { codes: [] })], 'unknown'],
  ['there is no leader', 'node', [report('1', { isLeader: false })], 'unknown'],
  ['it throws', 'cluster', [report('1', { conditions: [{ type, ...FAILED }] })], 'unknown'],
] as const)('passes only on evidence: %s', (_, scope, reports, result) => {
  expect(checkResult({ ...type, scope }, reports, ROOT_NAMESPACE)).toMatchObject({
    result,
    isComplete: result === 'passed',
  });
});

it('recognizes the finding of a node that restarted with another ID', () => {
  const of = (node: string): readonly string[] =>
    checkResult(type, [report(node, { conditions: [{ type, node, message: 'm' }] })], ROOT_NAMESPACE).fingerprints;
  expect(of('1')).toHaveLength(1);
  expect(of('1')).toEqual(of('2'));
});
