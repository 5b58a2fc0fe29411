import type { RequestContext } from '@coffer/sdk';
import type { Grant } from '@coffer/core-api';
import type { RoutedRun } from '../run.ts';
import { recheckCreateOrUpdate } from './which-write.ts';

const CONTEXT = {} as RequestContext;

/** A write that the rules allow, of something that is there or not when it is written. */
function runOf(onlyAs: Grant['onlyAs'], isThere: boolean | undefined) {
  const asked = { times: 0 };
  const exists = (): boolean => {
    asked.times++;
    return isThere ?? false;
  };
  const decision = { effect: 'permit', grantingPolicies: [{ name: 'p', namespaceId: 'root' }], reason: 'granted' };
  const run = {
    path: isThere === undefined ? {} : { exists },
    route: { mount: { context: {} } },
    request: {},
    fields: {},
    operation: onlyAs ?? 'update',
    decision: onlyAs ? { ...decision, onlyAs } : decision,
  } as unknown as RoutedRun;
  return { run, asked };
}

describe('recheckCreateOrUpdate', () => {
  it.each([
    ['create', true, 'update'],
    ['update', false, 'create'],
  ] as const)('refuses who may %s where that is no longer what it does', async (onlyAs, isThere, became) => {
    const { run } = runOf(onlyAs, isThere);
    await expect(async () => recheckCreateOrUpdate(run, CONTEXT)).rejects.toMatchObject({ code: 'permission-denied' });
    expect(run.operation).toBe(became);
    // Audit devices write that it was refused, and by whose rules it would have been granted no more.
    expect(run.decision).toMatchObject({ effect: 'deny' });
  });

  it('lets pass what is still the same', async () => {
    for (const [onlyAs, isThere] of [
      ['create', false],
      ['update', true],
    ] as const) {
      const { run, asked } = runOf(onlyAs, isThere);
      await recheckCreateOrUpdate(run, CONTEXT);
      expect([asked.times, run.decision?.effect === 'permit']).toEqual([1, true]);
    }
  });

  it('asks nothing where the rules do not tell the two apart, or the path does not', async () => {
    for (const { run, asked } of [runOf(undefined, true), runOf('create', undefined)]) {
      await recheckCreateOrUpdate(run, CONTEXT);
      expect(asked.times).toBe(0);
    }
  });
});
