import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { systemClock } from '@coffer/kernel';
import { BodyBudget } from '../limits/body-budget.ts';
import { readBody } from './read-body.ts';

/** A request whose pieces have arrived before anybody reads it, as several TLS records do. */
function arrived(pieces: Buffer[], bodyBytesMax: number): Promise<Uint8Array> {
  const message = new IncomingMessage(new Socket());
  message.headers['transfer-encoding'] = 'chunked';
  for (const piece of pieces) message.push(piece);
  message.push(null);
  message.complete = true;
  const large = { fromBytes: 1000, permit: () => Promise.resolve(undefined) };
  const means = { clock: systemClock, bodies: new BodyBudget() };
  return readBody(message, new ServerResponse(message), { bodyBytesMax, bodyTimeoutMs: 0 }, large, means);
}

it('returns all pieces of a body that is already there', async () => {
  const body = await arrived([Buffer.from('password=hun'), Buffer.from('ter2')], 100);
  expect(Buffer.from(body).toString()).toBe('password=hunter2');
});

it('overwrites all pieces of a body that it rejects', async () => {
  const pieces = ['first', 'second', 'third'].map((text) => Buffer.alloc(text.length, text));
  await expect(arrived(pieces, 3)).rejects.toThrow('request body too large');
  expect(Buffer.concat(pieces)).toEqual(Buffer.alloc(16));
});
