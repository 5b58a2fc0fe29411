import { until } from '@coffer/testing';
import type { Message } from 'raft-ts';
import { codec, heartbeat, TestCluster } from './test-transport.fixture.ts';
import type { MessageCodec } from './transport-options.ts';

describe('nodes of two versions', () => {
  let cluster: TestCluster;
  beforeEach(async () => {
    cluster = await TestCluster.create();
  });
  afterEach(() => cluster.close());

  it('speak in the form of messages that the earlier one reads', async () => {
    const earlier: MessageCodec = {
      form: 1,
      encode: (message) => codec.encode(message, 1),
      decode: (bytes) => {
        if (bytes[0] !== 1) throw new Error('unknown version of a message');
        return codec.decode(bytes);
      },
    };
    const [a, b, c] = [await cluster.node('a'), await cluster.node('b', { codec: earlier }), await cluster.node('c')];
    cluster.introduce(a, b, c);
    const held = [{ peer: 1, index: 1 }];
    // The first ones wait for the connection, before which nothing is known of the other end.
    for (const round of [1, 2]) {
      a.transport.send([2, 3].map((to) => ({ ...heartbeat(1, to, round), held }) as Message));
      await until(() => b.got.length === round && c.got.length === round);
    }
    expect(b.got).toEqual([heartbeat(1, 2, 1), heartbeat(1, 2, 2)]);
    expect(c.got[1]).toEqual({ ...heartbeat(1, 3, 2), held });
  });
});
