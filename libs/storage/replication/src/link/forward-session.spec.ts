import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import type { ForwardCall } from '../messages.ts';
import { rejected } from '../replication-error.ts';
import { newIdentity } from './credentials.ts';
import { LinkClient } from './link-client.ts';
import { LinkServer } from './link-server.ts';

it('forwards many calls at once past a standby, and reports rejected, failed and lost calls', async () => {
  const means = { clock: systemClock, random: systemRandom, log: silentLog, activeAddress: () => undefined };
  const [primary, secondary] = [await newIdentity(systemRandom), await newIdentity(systemRandom)];
  const [serverName, { signal }] = ['sites.test', new AbortController()];
  const payloads = Array.from({ length: 40 }, (_, at) => Buffer.from([at]));
  const allArrived = Promise.withResolvers<void>();
  let [standbys, arrived] = [0, 0];
  const calls = {
    announce: () => Promise.resolve({}),
    async forward({ kind, payload }: ForwardCall) {
      if (kind === 'denied') throw rejected('denied');
      if (kind === 'failed') throw new Error('failed');
      if (kind === 'lost') link.close();
      if (++arrived === payloads.length) allArrived.resolve();
      await allArrived.promise;
      return { payload, wal: 7 };
    },
  };
  const callsOf = () => (standbys-- > 0 ? undefined : (calls as never));
  const link: LinkServer = await LinkServer.create({ identity: primary, serverName }, { ...means, callsOf });
  link.trust([secondary.certificate]);
  await once(link.server.listen(0, '127.0.0.1'), 'listening');
  const clusterAddresses = [`https://127.0.0.1:${String((link.server.address() as AddressInfo).port)}`];
  const peer = { id: 'a', certificate: primary.certificate, apiAddress: '', clusterAddresses };
  const client = new LinkClient({ identity: secondary, serverName }, () => peer, means);
  try {
    await client.announce({ primary: undefined, isSelf: false }, signal);
    standbys = payloads.length;
    const replies = await Promise.all(payloads.map((payload) => client.forward({ kind: 'echo', payload }, signal)));
    expect(replies).toEqual(payloads.map((payload) => ({ payload, wal: 7 })));
    const denied = client.forward({ kind: 'denied', payload: new Uint8Array() }, signal);
    await expect(denied).rejects.toMatchObject({ code: 'rejected', message: 'denied' });
    const failed = client.forward({ kind: 'failed', payload: new Uint8Array() }, signal);
    await expect(failed).rejects.toMatchObject({ code: 'interrupted' });
    const lost = client.forward({ kind: 'lost', payload: new Uint8Array() }, signal);
    await expect(lost).rejects.toMatchObject({ code: 'interrupted' });
  } finally {
    client.close();
    link.close();
    link.server.close();
  }
});
