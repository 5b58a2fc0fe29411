import { systemClock } from '@coffer/kernel';
import { NEVER_ABORTED } from '@coffer/sdk';
import { CloudClient } from './cloud-client.ts';
import type { CloudAccess } from './cloud-client.ts';

/** Returns the `Authorization` headers that one call sends to a service which rejects them all. */
async function rejectedHeaders(access: CloudAccess): Promise<readonly unknown[]> {
  const sent: unknown[] = [];
  const client = new CloudClient(access, systemClock, () => ({
    send({ headers }) {
      sent.push(headers?.authorization);
      return Promise.resolve({ status: 401, headers: {}, body: Buffer.alloc(0) });
    },
    close: () => undefined,
  }));
  const response = await client.send({ url: 'https://service.test', signal: NEVER_ABORTED });
  expect(response.status).toBe(401);
  return sent;
}

it('repeats a rejected request once with a new token', async () => {
  let issued = 0;
  const fetchToken = () => Promise.resolve({ text: String(++issued), endMs: Infinity });
  expect(await rejectedHeaders({ service: 'Service', secrets: [], fetchToken })).toEqual(['Bearer 1', 'Bearer 2']);
});

it('does not repeat it with a fixed token, since failed logins can block an account', async () => {
  expect(await rejectedHeaders({ service: 'Service', secrets: [], fixedToken: 'a' })).toEqual(['Bearer a']);
});
