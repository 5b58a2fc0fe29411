import { ConnectionError } from '@coffer/api-client';
import type { RawAnswer } from '@coffer/api-client';
import { parseFlags } from '../flags.ts';
import { HTTP_FLAGS } from '../http-flags.ts';
import { addressSetting } from './address-hint.ts';
import { RequestHints } from './request-hints.ts';

const answer = (status: number, text = ''): RawAnswer => ({ status, headers: {}, body: Buffer.from(text) });
const failedWith = (cause: object): Error => new ConnectionError('', { cause: Object.assign(new Error(), cause) });
const REFUSED = failedWith({ code: 'ECONNREFUSED' });

async function hintAfter(address: string, setting: string | undefined, ...outcomes: (RawAnswer | Error)[]) {
  const hints = new RequestHints(() => undefined);
  for (const outcome of outcomes) {
    const response = outcome instanceof Error ? Promise.reject(outcome) : Promise.resolve(outcome);
    const settings = { address, skipVerify: false, timeoutMs: 0, retriesMax: 0 };
    hints.observer(address, setting)(settings, { method: 'GET', path: 'a' }, response);
    await Promise.allSettled([response]);
  }
  return hints.afterFailure('coffer');
}

describe('hints after a failed request', () => {
  it('say that VAULT_ADDR is not set', async () => {
    const plain = failedWith({ code: 'ERR_SSL_WRONG_VERSION_NUMBER' });
    expect(await hintAfter('https://a', undefined, plain)).toMatch(/^VAULT_ADDR is not set.*to http:\/\/a$/s);
    expect(await hintAfter('https://a', undefined, REFUSED)).toMatch(/^VAULT_ADDR is not set.*Start it/);
  });

  it('name the setting that is in effect', async () => {
    const setting = addressSetting(parseFlags([], HTTP_FLAGS).flags, { VAULT_ADDR: 'b', COFFER_ADDR: 'a' });
    const rejected = answer(400, 'Client sent an HTTP request to an HTTPS server.\n');
    expect(await hintAfter('http://a', setting, rejected)).toBe('The server uses TLS: set COFFER_ADDR to https://a');
  });

  it('say that nothing is mounted only if the server does', async () => {
    const after = (body: object) => hintAfter('http://a', undefined, answer(403, JSON.stringify(body)));
    const details = [{ type: 'not-mounted', namespace: 'team/', path: 'k v/a' }];
    expect(await after({ details })).toMatch(/coffer secrets enable -namespace=team\/ -path='k v' kv-v2$/);
    expect(await after({ errors: ['no handler for route "a/". route entry not found.'] })).toMatch(/mounted at a\./);
    for (const error of ['preflight capability check returned 403', 'database: connection refused'])
      expect(await after({ errors: [error] })).toBeUndefined();
  });

  it('blame the address neither for a proxy, nor after a later success', async () => {
    expect(
      await hintAfter('http://a', undefined, failedWith({ code: 'ECONNREFUSED', syscall: 'proxyconnect' })),
    ).toBeUndefined();
    expect(await hintAfter('http://a', undefined, REFUSED, answer(200))).toBeUndefined();
  });
});
