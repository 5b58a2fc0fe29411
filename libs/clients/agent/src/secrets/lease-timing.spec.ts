import type { ApiAuth, ApiResponse } from '@coffer/api-client';
import type { TemplateSettings } from '../config/agent-config.ts';
import { dueOf } from './lease-timing.ts';

const SETTINGS: TemplateSettings = {
  exitsOnRetryFailure: false,
  retriesMax: 12,
  staticIntervalSeconds: 300,
  renewalThreshold: 0.9,
};
/** Neither earlier nor later than the others. */
const random = {
  bytes: () => new Uint8Array(),
  uuid: () => '',
  below: (below: number) => below >> 1,
  base62: () => '',
};

describe('when a secret is due', () => {
  it.each<[string, ApiResponse, string]>([
    ['a lease that can be renewed', { lease_id: 'a', lease_duration: 90, renewable: true }, 'renew 30'],
    ['one that cannot', { lease_id: 'a', lease_duration: 100, renewable: false }, 'ask 90'],
    ['a token', { auth: { lease_duration: 90, renewable: true } as ApiAuth }, 'renew 30'],
    ['no lease', { data: { a: 1 } }, 'ask 300'],
    ['KV version 1, which names a time without a lease', { lease_id: '', lease_duration: 2_764_800 }, 'ask 300'],
    ['a password that the server rotates', { data: { rotation_period: 60, ttl: 10 } }, 'ask 11'],
    ['one that may be rotated early', { data: { rotation_schedule: '0 0 * * *', ttl: 80_000 } }, 'ask 300'],
    ['the access key of a static role', { data: { access_key: 'a', expiration: 'soon', ttl: 10 } }, 'ask 11'],
    [
      'a leased one',
      { lease_id: 'a', lease_duration: 900, data: { access_key: 'a', expiration: 'b', ttl: 9 } },
      'ask 810',
    ],
    ['a certificate', { data: { certificate: 'x', expiration: 1100 } }, 'ask 90'],
    ['a SecretID', { data: { secret_id: 'x', secret_id_ttl: 50 } }, 'ask 45'],
  ])('%s', (_, answer, expected) => {
    const { what, delayMs } = dueOf(answer, SETTINGS, 1_000_000, random);
    expect(`${what} ${String(Math.round(delayMs / 1000))}`).toBe(expected);
  });
});
