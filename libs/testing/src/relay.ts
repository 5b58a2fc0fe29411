import type { Socket } from 'node:net';

/** Connects two sockets. An error on one closes the other, and does not fail the test. */
export function relay(front: Socket, back: Socket): void {
  front.on('error', () => back.destroy()).pipe(back);
  back.on('error', () => front.destroy()).pipe(front);
}
