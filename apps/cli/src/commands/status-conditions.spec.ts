import { jest } from '@jest/globals';
import { ApiClient, ApiError, ConnectionError } from '@coffer/api-client';
import { conditionsLine } from './status-conditions.ts';

afterEach(() => jest.restoreAllMocks());

const listOf = (...codes: string[]) => ({ conditions: codes.map((code) => ({ code })) });
const rejected = (status: number) => new ApiError({ method: 'GET', url: '', status }, [], undefined);
const warning = (codes: string) => `WARNING! Conditions: ${codes}. Run "coffer operator check".`;

async function status(token: string | undefined, health: object, list: object = listOf()) {
  const sent: Record<string, unknown>[] = [];
  jest.spyOn(ApiClient.prototype, 'send').mockImplementation(function (this: ApiClient, request) {
    sent.push(this.headers(request));
    if (request.path === 'sys/health') return Promise.resolve({ ...health });
    return list instanceof Error ? Promise.reject(list) : Promise.resolve({ data: { ...list } });
  });
  const settings = { address: 'http://x', token, mfa: ['app:1'], skipVerify: false, timeoutMs: 0, retriesMax: 2 };
  return { line: await conditionsLine(settings, 'coffer'), sent };
}

it('says nothing of a healthy cluster, also to a token that may not read the list', async () => {
  expect((await status('t', listOf())).line).toBeUndefined();
  expect((await status('t', listOf(), rejected(403))).line).toBeUndefined();
});

it('names what sys/health tells without a token, and each code of the list once with one', async () => {
  expect(await status(undefined, listOf('clock-hold'))).toMatchObject({ line: warning('clock-hold'), sent: [{}] });
  expect((await status('t', listOf('clock-hold'), rejected(403))).line).toBe(warning('clock-hold'));
  expect((await status('t', listOf('a'), listOf('b', 'c', 'c'))).line).toBe(warning('b, c'));
});

it('does not take a failed list for an empty one', async () => {
  expect((await status('t', listOf(), rejected(500))).line).toBe(warning('unknown'));
  const timeout = Object.create(ConnectionError.prototype) as object;
  expect((await status('t', listOf('a'), timeout)).line).toBe(warning('a, unknown'));
});

it('spends no MFA code, requests no approval, and sends no token to a server without conditions', async () => {
  const anonymous = { 'X-Vault-Request': 'true' };
  expect((await status('t', {})).sent).toEqual([anonymous]);
  expect((await status('t', listOf())).sent).toEqual([
    anonymous,
    { ...anonymous, 'X-Vault-Token': 't', 'X-Coffer-Approval': 'check' },
  ]);
});
