import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { silentLog, systemRandom } from '@coffer/kernel';
import type { SiteCalls } from '../messages.ts';
import { SimClock } from '../sim/sim-clock.fixture.ts';
import { newIdentity } from './credentials.ts';
import { LinkClient } from './link-client.ts';
import { LinkServer } from './link-server.ts';

/** Calls an address whose first connections reach a standby. */
async function callBalancer(standbys: number): Promise<unknown> {
  const means = { clock: new SimClock(), random: systemRandom };
  const site = { identity: await newIdentity(systemRandom), serverName: 'test.dr.coffer.internal' };
  const { certificate } = site.identity;
  const active = { announce: () => Promise.resolve({ isSelf: true }) } as unknown as SiteCalls;
  let calls = 0;
  const callsOf = (): SiteCalls | undefined => (calls++ < standbys ? undefined : active);
  const link = await LinkServer.create(site, { ...means, log: silentLog, callsOf, activeAddress: () => undefined });
  link.trust([certificate]);
  await once(link.server.listen(0, '127.0.0.1'), 'listening');
  const clusterAddresses = [`https://127.0.0.1:${String((link.server.address() as AddressInfo).port)}`];
  const client = new LinkClient(site, () => ({ id: 'a', certificate, clusterAddresses, apiAddress: '' }), means);
  try {
    return await client.announce({ primary: undefined, isSelf: false }, new AbortController().signal);
  } finally {
    client.close();
    link.close();
    link.server.close();
  }
}

describe('a call through a load balancer', () => {
  it('connects again until it reaches the active node', async () => {
    expect(await callBalancer(4)).toEqual({ isSelf: true });
  });

  it('fails if there is no active node', async () => {
    await expect(callBalancer(Infinity)).rejects.toThrow(/cannot reach the site "a" \([^;]*not the active node\)/);
  });
});
