import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import { servedPaths } from '@coffer/core-define-part';
import type { CoreRequestContext, HeldRequest, TokenEntry } from '@coffer/core-api';
import { ManualClock, TestStore, askPaths, outcomeOf } from '@coffer/testing';
import { controlGroupPaths } from './control-group.path.ts';
import type { ControlGroups } from './control-group.path.ts';
import { holdingLimitKey, holdingSeconds } from './holding-time.ts';
import { NO_HISTORY, plainTokens } from './plain-tokens.fixture.ts';
import { WrappingService } from './wrapping-service.ts';

const FACTORS = { factors: [{ name: 'a', groupNames: ['a'], groupIds: [], approvals: 1 }] };

const PLAIN = { saltedId: 's', namespace: ROOT_NAMESPACE } as TokenEntry;

function world() {
  const transactor = new TestStore().transactor();
  const service = {
    wrapping: new WrappingService({} as never),
    tokens: {
      byAccessor: (accessor: string) => (accessor === 'plain' ? PLAIN : undefined),
    },
    identity: { entity: () => undefined },
  } as unknown as ControlGroups;
  const { ask } = askPaths(
    servedPaths(controlGroupPaths, () => service),
    transactor,
  );
  const tell = (...args: Parameters<typeof ask>): Promise<unknown> => outcomeOf(ask(...args));
  const seconds = (ttlSeconds?: number): Promise<number> =>
    transactor.run((tx) =>
      holdingSeconds(tx, { ...FACTORS, ...(ttlSeconds === undefined ? {} : { ttlSeconds }) }, ROOT_NAMESPACE),
    );
  return { tell, seconds };
}

const APPROVER = { principal: { acl: { decide: () => ({ effect: 'permit' }) } }, stepUp: () => Promise.resolve() };
const MAY_APPROVE = {
  authorizer: { requireOpen: () => undefined, resolve: () => APPROVER.principal } as never,
  namespaces: () => ({ byId: () => undefined }),
};

describe('sys/config/control-group', () => {
  it.each([
    [60, 60],
    [200_000, 86_400],
  ])('of a namespace with %d s limits its requests to %d s', async (maxTtlSeconds, expected) => {
    const team = { id: 'team', path: 'team/' };
    const getParsed = (key: string) => (key === holdingLimitKey(team) ? { maxTtlSeconds } : undefined);
    expect(await holdingSeconds({ getParsed } as never, FACTORS, team)).toBe(expected);
    expect(await holdingSeconds({ getParsed } as never, FACTORS, ROOT_NAMESPACE)).toBe(86_400);
  });

  it('limits how long requests wait', async () => {
    const { tell, seconds } = world();
    expect(await tell('read', 'config/control-group')).toBeUndefined();
    expect([await seconds(), await seconds(60), await seconds(1e6)]).toEqual([86_400, 60, 86_400]);
    await tell('update', 'config/control-group', { max_ttl: '48h' });
    expect(await tell('read', 'config/control-group')).toEqual({ max_ttl: '48h' });
    expect([await seconds(), await seconds(1e6)]).toEqual([172_800, 172_800]);
    await tell('delete', 'config/control-group');
    expect(await seconds()).toBe(86_400);
  });

  it('refuses what is no time', async () => {
    for (const sent of [{}, { max_ttl: '0' }, { max_ttl: 'soon' }, { max_ttl: '-1h' }])
      expect(await world().tell('update', 'config/control-group', sent)).toEqual([
        400,
        'max_ttl: expected a duration above 0',
      ]);
  });
});

describe('sys/control-group', () => {
  it('knows requests that wait, and no other tokens', async () => {
    const { tell } = world();
    for (const path of ['control-group/authorize', 'control-group/request'])
      for (const sent of [{}, { accessor: 'none' }, { accessor: 'plain' }])
        expect(await tell('update', path, sent)).toEqual([
          400,
          expect.stringContaining('a pending control group request'),
        ]);
  });

  it('counts groups by their names in the namespace of the policy that asks', async () => {
    const team = { id: 'abcdef', path: 'team/' };
    const transactor = new TestStore().transactor();
    const tokens = plainTokens();
    const clock = new ManualClock();
    const entity = (id: string) => ({ id, name: id, aliases: [], groups: [{ id: 'g1.abcdef', name: 'a' }] });
    const identity = { entity, isBarred: () => false } as never;
    const wrapping = new WrappingService({
      ...NO_HISTORY,
      identity,
      tokens,
      clock,
      ttlSecondsMax: 3600,
      apiAddress: '',
      ...MAY_APPROVE,
    });
    const request = {
      operation: 'read',
      path: 'kv/a',
      namespace: team,
      connection: {},
      headers: {},
    } as unknown as Request;
    const byAccessor = (accessor: string) => transactor.run((tx) => tokens.inTransaction(tx, accessor.slice(1)));
    const service = { wrapping, tokens: { byAccessor }, identity, ...MAY_APPROVE } as unknown as ControlGroups;
    const { ask } = askPaths(
      servedPaths(controlGroupPaths, () => service),
      transactor,
    );
    const approveFor = async ({ id }: typeof team) => {
      const held = { controlGroup: FACTORS, authorizations: [], entityId: 'ann', policyNamespaceId: id };
      const { accessor } = await transactor.run((tx) => wrapping.hold(tx, held as unknown as HeldRequest, request));
      const context = {
        request,
        ...APPROVER,
        token: { entityId: 'bob', displayName: 'bob' },
      } as unknown as CoreRequestContext;
      return outcomeOf(ask('update', 'control-group/authorize', { accessor }, context));
    };
    expect(await approveFor(ROOT_NAMESPACE)).toEqual({ approved: false });
    expect(await approveFor(team)).toEqual({ approved: true });
  });
});

describe('an approval', () => {
  it.each([
    ['a token without an entity', '', false, 'approval requires a token that has an entity'],
    ['an agent that acts for an approver', 'bob', true, 'an agent cannot approve on behalf of a person'],
  ])('is denied to %s', async (_, entityId, actsForAnother, message) => {
    const held = { controlGroup: FACTORS, authorizations: [], entityId: 'ann', policyNamespaceId: ROOT_NAMESPACE.id };
    const service = {
      wrapping: { ...NO_HISTORY, heldBy: () => ({ key: 'held', wrapped: { held } }) },
      tokens: { byAccessor: () => PLAIN },
      identity: {
        entity: (id: string) => ({ id, name: id, aliases: [], groups: [{ id: 'g1', name: 'a' }] }),
        isBarred: () => false,
      },
      ...MAY_APPROVE,
    } as unknown as ControlGroups;
    const { ask } = askPaths(
      servedPaths(controlGroupPaths, () => service),
      new TestStore().transactor(),
    );
    const request = { namespace: ROOT_NAMESPACE, connection: {} };
    const approve = (context: object) =>
      outcomeOf(
        ask('update', 'control-group/authorize', { accessor: 'a' }, {
          request,
          ...APPROVER,
          ...context,
        } as unknown as CoreRequestContext),
      );
    expect(await approve({ token: { entityId }, caller: { actsForAnother } })).toEqual([403, message]);
    expect(await approve({ token: { entityId: 'bob', displayName: 'bob' } })).toEqual({ approved: true });
  });
});
