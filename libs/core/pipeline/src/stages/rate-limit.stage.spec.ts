import { jest } from '@jest/globals';
import type { PartVerdict } from '@coffer/core-api';
import { silentLog } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import { ForwardFailure } from '../forward-failure.ts';
import { world } from '../pipeline-world.fixture.ts';

/** A node with a part that says the same to each request. */
function judged(verdict: PartVerdict) {
  const node = world();
  let asked = 0;
  const stages = {
    'rate-limit': (): PartVerdict => {
      asked += 1;
      return verdict;
    },
  };
  Object.assign(node.services, { stages });
  return { ...node, asked: () => asked };
}

const refusal = new RequestError('quota-exceeded', 'too many');

describe('the stage of a part', () => {
  it('refuses before anybody is asked who the client is', async () => {
    const { ask, order, events } = judged({ refusal });
    expect(await ask()).toMatchObject({ status: 429, text: '{"errors":["too many"]}\n' });
    expect([order, events]).toEqual([[], []]);
  });

  it('has its refusal recorded if it wants that, and refuses where no device works', async () => {
    const { ask, events, state } = judged({ refusal, recorded: true });
    expect((await ask()).status).toBe(429);
    expect(events).toMatchObject([{ type: 'request', event: { error: 'too many' } }]);
    state.auditFails.add('request');
    const warned = jest.spyOn(silentLog, 'warn');
    expect((await ask()).status).toBe(429);
    expect(warned).not.toHaveBeenCalled();
    warned.mockRestore();
  });

  it('adds headers to whatever is answered, here or by the active node', async () => {
    const { ask, state } = judged({ headers: { 'x-ratelimit-limit': '5' } });
    expect((await ask()).headers).toMatchObject({ 'x-ratelimit-limit': '5', 'content-type': 'application/json' });
    expect(await ask({ path: 'kv/nowhere/at/all' })).toMatchObject({
      status: 404,
      headers: { 'x-ratelimit-limit': '5' },
    });
    state.role = 'standby';
    expect(await ask({ operation: 'update' })).toMatchObject({
      text: 'forwarded',
      headers: { 'x-ratelimit-limit': '5' },
    });
  });

  it('sees a request once, however often it is tried', async () => {
    const { ask, asked, state } = judged({});
    state.role = 'standby';
    let failures = 3;
    state.forward = () =>
      failures-- > 0
        ? Promise.reject(new ForwardFailure('unsent', ''))
        : Promise.resolve({ status: 200, headers: {}, body: 'at last' });
    expect((await ask({ operation: 'update' })).text).toBe('at last');
    expect(asked()).toBe(1);
  });
});
