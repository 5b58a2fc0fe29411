import type { OtherNodes } from '@coffer/core-api';
import { systemClock } from '@coffer/kernel';
import { checkOnAllNodes } from './cluster-check.ts';
import { checkOnThisNode } from './node-check.ts';
import type { Candidate, NodeResult } from './node-check.ts';

const CANDIDATE: Candidate = {
  kind: 'secret',
  name: 'p',
  version: '',
  command: 'p',
  sha256: '',
  args: [],
  env: [],
  allowedNamespaces: [],
};
const result = (status: NodeResult['status']): NodeResult => ({ status, error: '', missingEnv: [] });

it.each([
  ['ok', 'ok', [], 'ok'],
  ['failed', 'ok', [], 'failed'],
  ['ok', 'failed', [], 'failed'],
  ['ok', 'unreachable', [], 'unknown'],
  ['ok', 'ok', ['n3'], 'unknown'],
  ['failed', 'unreachable', [], 'failed'],
] as const)(
  'with this node %s, another %s and the silent nodes %j, the result is %s',
  async (own, other, silent, status) => {
    const otherNodes: OtherNodes = {
      nodeId: 'n1',
      list: () => [{ nodeId: 'n2', apiAddress: '', clusterAddress: '' }],
      missing: () => silent,
      askNode: () =>
        other === 'unreachable'
          ? Promise.reject(new Error(other))
          : Promise.resolve(Buffer.from(JSON.stringify(result(other)))),
      answer: () => undefined,
    };
    const checked = await checkOnAllNodes({ otherNodes, clock: systemClock }, CANDIDATE, Promise.resolve(result(own)));
    expect([checked.status, checked.nodes.map(({ nodeId }) => nodeId)]).toEqual([status, ['n1', 'n2', ...silent]]);
  },
);

it.each([
  ['secret', 'ok'],
  [undefined, 'ok'],
  ['auth', 'failed'],
] as const)('a secrets engine that is expected to be of the type %s is %s', async (kind, status) => {
  const reported = Promise.resolve({ kind: 'secret', version: '' } as const);
  expect((await checkOnThisNode({ ...CANDIDATE, kind }, reported)).status).toBe(status);
});

it('a plugin that does not start has failed', async () => {
  expect(await checkOnThisNode(CANDIDATE, Promise.reject(new Error('exit 1')))).toMatchObject({
    status: 'failed',
    error: 'exit 1',
  });
});
