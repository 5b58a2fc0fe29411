import { jest } from '@jest/globals';
import { ApiClient } from '@coffer/api-client';
import { readChecks } from './read-checks.ts';
import { readConditions } from './read-conditions.ts';

afterEach(() => jest.restoreAllMocks());

const settings = { address: 'http://x', token: 't', skipVerify: false, timeoutMs: 0, retriesMax: 0 };

it('asks for no approval, and takes no response without a list for an empty list', async () => {
  const send = jest.spyOn(ApiClient.prototype, 'send').mockResolvedValue({ conditions: [] });
  expect((await readChecks(settings)).error).toContain('no data');
  expect(send.mock.calls[0]?.[0].headers).toEqual({ 'X-Coffer-Approval': 'check' });
  expect((await readConditions(settings)).error).toContain('no data');
});

it("adds what sys/health tells to a tenant's list", async () => {
  const conditions = [{ code: 'restore-hold' }];
  jest.spyOn(ApiClient.prototype, 'send').mockResolvedValue({ conditions, data: { conditions: [], nodes: [] } });
  expect((await readConditions(settings)).conditions).toEqual(conditions);
});
