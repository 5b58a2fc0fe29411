import type { Condition } from '../../conditions/use-conditions.ts';
import { conditionsOfDestination } from './sync-status.ts';

const FAILING = { code: 'sync-failing', node: '', namespace: 'team/', path: 'sys/sync/destinations/gh/prod' };

it.each([
  [{}, 1],
  [{ path: `${FAILING.path}2` }, 0],
  [{ namespace: 'team/child/' }, 0],
  [{ path: '' }, 1],
  [{ code: 'owner-lost-access', path: `${FAILING.path}/associations` }, 1],
  [{ code: 'owner-lost-access', path: `${FAILING.path}2` }, 0],
  [{ code: 'webhook-failing', path: '' }, 0],
  [{ code: 'node-unreachable', namespace: '', path: '' }, 1],
  [{ code: 'node-unreachable', node: 'b', namespace: '', path: '' }, 0],
])('selects the conditions of a destination: %j', (fields, expected) => {
  expect(conditionsOfDestination([{ ...FAILING, ...fields } as Condition], 'team', 'gh/prod')).toHaveLength(expected);
});
