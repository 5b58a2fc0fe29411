import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NodeSubject } from './conditions/node-subject.ts';
import { deploymentChecks } from './deployment.checks.ts';

it('counts the standbys of database storage as failure tolerance', () => {
  const quorum = deploymentChecks.find(({ code }) => code === 'quorum');
  const findings = (standbys: readonly object[]): unknown =>
    quorum?.detect({ parts: { cluster: { standbys: () => standbys } } } as unknown as NodeSubject, ROOT_NAMESPACE);
  expect(findings([])).toHaveLength(1);
  expect(findings([{}])).toEqual([]);
});
