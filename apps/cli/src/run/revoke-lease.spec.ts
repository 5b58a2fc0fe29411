import { ApiError } from '@coffer/api-client';
import type { ApiRequest } from '@coffer/api-client';
import { revokeLease } from './revoke-lease.ts';

const failure = (status: number, text: string, body = {}) =>
  new ApiError({ method: 'PUT', url: '', status }, [text], body);
const GONE = failure(400, 'invalid lease');

/** All other requests are denied. */
function revokeWith(responses: Record<string, object>) {
  const send = ({ path }: ApiRequest) => {
    const response = responses[path.replace('sys/leases/', '')] ?? failure(403, 'permission denied');
    return response instanceof Error ? Promise.reject(response) : Promise.resolve({ ...response });
  };
  return revokeLease({ send }, 'db/creds/app/1');
}

it.each([{ 'revoke/db/creds/app/1': {} }, { revoke: {} }, { renew: {}, lookup: GONE }, { renew: GONE, lookup: GONE }])(
  'has evidence in case %#',
  async (responses) => expect(await revokeWith(responses)).toBeUndefined(),
);

it.each([
  [/permission denied/, {}],
  [/needs approval/, { revoke: { wrap_info: {} } }],
  [/no such role.*sys\/leases\/revoke\/db\/creds\/app\/\*/, { renew: failure(400, 'no such role'), lookup: {} }],
  [
    /could not confirm/,
    { renew: {}, lookup: failure(400, 'invalid lease', { data: { revocation_unconfirmed: true } }) },
  ],
])('reports %s', async (reason, responses) => expect(await revokeWith(responses)).toMatch(reason));
