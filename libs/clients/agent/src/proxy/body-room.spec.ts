import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { BodyRoom } from './body-room.ts';

const message = (length: number): IncomingMessage => Readable.from([Buffer.alloc(length)]) as IncomingMessage;

it('holds so much of all bodies together, and frees it at the end of each request', async () => {
  const room = new BodyRoom(100);
  await room.use(async (read) => {
    expect(await read(message(60))).toHaveLength(60);
    await expect(room.use((other) => other(message(60)))).rejects.toMatchObject({ status: 503 });
    expect(await room.use((other) => other(message(40)))).toHaveLength(40);
  });
  expect(await room.use((read) => read(message(100)))).toHaveLength(100);
});
