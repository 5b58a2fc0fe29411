import type { Socket } from 'node:net';
import type { Client } from 'pg';
import { BufferReader } from 'pg-protocol/dist/buffer-reader.js';
import { wireOf } from './answer-limit.ts';
import type { Wire } from './answer-limit.ts';

/** Where the client library begins to read from a socket. */
interface Reading {
  attachListeners(socket: Pick<Socket, 'on'>): void;
}

const { string: read } = BufferReader.prototype;

/*
 * The client library reads the fields of an error or a notice until one of them says that it is the last: also beyond
 * the end of the message, for ever, while nothing else runs on this node.
 */
BufferReader.prototype.string = function string(this: BufferReader, length: number): string {
  if (this['offset'] + length > this['buffer'].length) throw new Error('the server sent a truncated message');
  return read.call(this, length);
};

/**
 * Ends a session whose server sends what makes no sense: the client library would wait for the rest.
 *
 * @param client that is not connected yet
 */
export function takeSoundMessages(client: Client): void {
  const wire = wireOf(client) as Wire & Reading;
  const attach = wire.attachListeners.bind(wire);
  wire.attachListeners = (socket) => {
    const on = (event: string, listener: (bytes: Buffer) => void): unknown =>
      socket.on(event, (bytes: Buffer) => {
        try {
          listener(bytes);
        } catch (error) {
          wire.stream.destroy(error as Error);
        }
      });
    attach({ on } as Pick<Socket, 'on'>);
  };
}
