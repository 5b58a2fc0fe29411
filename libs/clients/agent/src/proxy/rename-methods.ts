import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { MessageFramer, STAND_INS } from '@coffer/kernel/message-framer';

/** Node's parser refuses LIST and SCAN: between a new connection and the parser they go by other names. */
export function renameMethods(socket: Socket): void {
  const listeners = socket.listeners('data') as ((chunk: Buffer) => void)[];
  for (const listener of listeners) socket.off('data', listener);
  const framer = new MessageFramer();
  let rest: Buffer = Buffer.alloc(0);
  socket.on('data', (piece: Buffer) => {
    if (socket.writableEnded) return;
    rest = rest.length === 0 ? piece : Buffer.concat([rest, piece]);
    while (rest.length > 0) {
      const taken = framer.advance(rest);
      if (framer.doubt) {
        socket.end('HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n');
        return;
      }
      // The method is not all there yet.
      if (taken === 0) return;
      const message = rest.subarray(0, taken);
      rest = rest.subarray(taken);
      for (const listener of listeners) listener.call(socket, message);
    }
  });
}

/** As the client sent it. */
export const methodOf = ({ method = 'GET' }: IncomingMessage): string => STAND_INS.get(method) ?? method;
