import { randomBytes } from 'node:crypto';
import { Writable } from 'node:stream';
import { FrameReader } from './frame.ts';
import { NO_BYTES, SendQueue } from './send-queue.ts';

describe('SendQueue', () => {
  it('sends large frames in bounded writes, whole and in order', async () => {
    const sent = [10, 3_500_000, 0, 1024 * 1024, 2 * 1024 * 1024].map((length) => randomBytes(length));
    const received: Uint8Array[] = [];
    const reader = new FrameReader(4e6, (_, payload) => received.push(payload));
    let longest = 0;
    const socket = new Writable({
      write(chunk: Buffer, _, done) {
        longest = Math.max(longest, reader.push(chunk));
        done();
      },
    });
    const queue = new SendQueue(socket, () => undefined);
    for (const body of sent) queue.push(1, NO_BYTES, body);
    await new Promise<void>((resolve) => queue.finish(resolve));
    expect(received.map((payload, at) => sent[at]?.equals(payload))).toEqual(sent.map(() => true));
    expect(longest).toBeLessThan(1.5e6);
  });
});
