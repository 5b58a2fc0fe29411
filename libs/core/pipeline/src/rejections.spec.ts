import { jest } from '@jest/globals';
import { silentLog } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import { classify } from './classify-error.ts';
import { ForwardFailure } from './forward-failure.ts';
import { world } from './pipeline-world.fixture.ts';

afterEach(() => void jest.restoreAllMocks());

it.each([
  ['standby', new StorageError('no-leader', 'no leader')],
  ['overloaded', new StorageError('conflict', 'conflict')],
  ['overloaded', new ForwardFailure('busy', 'busy')],
  ['unavailable', new StorageError('disk', 'disk')],
])('classifies failure %# as %s', (code, error) => {
  expect(classify(error)).toMatchObject({ code, status: 503 });
});

it.each([
  ['standby', 0],
  ['overloaded', 1],
  ['unavailable', 1],
] as const)('responds to a burst of %s with Retry-After, and logs %i warning', async (code, warnings) => {
  const [warn, error] = [jest.spyOn(silentLog, 'warn'), jest.spyOn(silentLog, 'error')];
  const { ask, state } = world();
  state.handler = () => Promise.reject(new RequestError(code));
  for (let count = 0; count < 5; count++)
    expect(await ask()).toMatchObject({ status: 503, headers: { 'retry-after': '1' } });
  expect([warn.mock.calls.length, error.mock.calls.length]).toEqual([warnings, 0]);
});
