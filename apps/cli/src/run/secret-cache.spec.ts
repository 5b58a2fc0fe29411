import type { ApiClient } from '@coffer/api-client';
import { SecretCache } from './secret-cache.ts';

it('reads an AWS static role again, and takes only a rotation for a change', async () => {
  const clientOf = (data: () => object): ApiClient =>
    ({ settings: {}, send: () => Promise.resolve({ data: data() }) }) as unknown as ApiClient;
  const keys = ['first', 'first', 'second'];
  const cache = new SecretCache({
    probe: clientOf(() => ({ path: 'aws/', type: 'aws' })),
    client: clientOf(() => ({ ttl: keys.length, access_key: keys.shift(), expiration: 'tomorrow' })),
  });
  for (const expected of ['first 3', 'first 3', 'second 1']) {
    const { values } = await cache.get('aws/static-creds/app', true);
    expect([values.get('access_key'), values.get('ttl')].join(' ')).toBe(expected);
    cache.evict(({ isStatic }) => isStatic);
  }
});
