import { jest } from '@jest/globals';
import type { Access } from '@coffer/core-api';
import { AssertionFailure } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { Operation } from '@coffer/sdk';
import { OptimisticTransactor } from '@coffer/storage';
import type { CoreServices } from '../node-status.ts';
import type { CallerRun } from '../run.ts';
import { authorize } from './authorize.stage.ts';

const NOBODY = { subscribe: () => () => undefined } as unknown as ConstructorParameters<typeof OptimisticTransactor>[0];

/** A write of something that is not there, by a caller whose rules grant some kinds of writes. */
function writeBy(granted: readonly Operation[], isAudited: boolean, failure?: Error) {
  const asked = { times: 0 };
  const exists = (): boolean => {
    asked.times++;
    if (failure) throw failure;
    return false;
  };
  const decide = ({ operation }: Access) => ({
    effect: granted.includes(operation) ? 'permit' : 'deny',
    ...(granted.length === 1 ? { onlyAs: operation as 'create' | 'update' } : {}),
  });
  const run = {
    request: { operation: 'update', headers: {}, namespace: { path: '' }, connection: {} },
    token: { namespace: { path: '' } },
    path: { exists, sudo: [] },
    route: { mount: { context: {}, entry: { tuning: {} }, storagePrefix: '' } },
    fields: {},
    principal: { acl: { decide }, connection: {} },
    operation: 'update',
  } as unknown as CallerRun;
  const transactor = new OptimisticTransactor(NOBODY, { state: () => ({ role: 'active', epoch: 1, sinceMs: 0 }) });
  const services = { audit: { enabled: isAudited }, transactor } as unknown as CoreServices;
  return { run: { ...run, services }, asked };
}

describe('authorize', () => {
  it('does not look whether a thing is there where the rules grant both kinds of writes', async () => {
    const { run, asked } = writeBy(['create', 'update'], false);
    await authorize(run);
    expect([asked.times, run.decision?.effect === 'permit']).toEqual([0, true]);
  });

  it('looks where audit devices write down which it was', async () => {
    const { run, asked } = writeBy(['create', 'update'], true);
    await authorize(run);
    expect([asked.times, run.operation]).toEqual([1, 'create']);
  });

  it.each([
    ['create', true],
    ['update', false],
  ] as const)('looks where the rules grant %s alone', async (granted, isAllowed) => {
    const { run, asked } = writeBy([granted], false);
    if (isAllowed) await authorize(run);
    else await expect(authorize(run)).rejects.toMatchObject({ code: 'permission-denied' });
    expect([asked.times, run.decision?.effect === 'permit']).toEqual([1, isAllowed]);
  });

  describe.each([badRequest('not for this token'), new Error('the plugin has exited')])(
    'if the existence check throws %s',
    (error) => {
      it.each([false, true])('denies a caller who may not write, with audit %s', async (isAudited) => {
        const { run } = writeBy(['read'], isAudited, error);
        await expect(authorize(run)).rejects.toMatchObject({ code: 'permission-denied' });
        expect(run.decision).toMatchObject({ effect: 'deny' });
      });

      it.each(['create', 'update'] as const)('returns the error to a caller who may %s', async (granted) => {
        await expect(authorize(writeBy([granted], false, error).run)).rejects.toThrow(error.message);
      });
    },
  );

  it('does not turn a broken invariant into a denial', async () => {
    const { run } = writeBy(['read'], false);
    const failure = new AssertionFailure('broken');
    jest.spyOn(run.services.transactor, 'run').mockRejectedValue(failure);
    await expect(authorize(run)).rejects.toBe(failure);
  });
});
