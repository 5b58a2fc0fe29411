import { EventEmitter } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { jest } from '@jest/globals';
import { systemClock } from '@coffer/kernel';
import { drain } from './incoming-body.ts';

describe('what is left of a body after the answer', () => {
  const neverDue = { ...systemClock, after: () => () => undefined, every: () => () => undefined };

  it('is taken in up to some megabytes, however fast it comes', () => {
    const socket = Object.assign(new EventEmitter(), { bytesRead: 0 });
    const destroy = jest.fn();
    const message = Object.assign(new EventEmitter(), { socket, complete: false, resume: () => undefined, destroy });
    drain(message as unknown as IncomingMessage, neverDue);
    const take = (): void => {
      socket.bytesRead += 1024 * 1024;
      socket.emit('data');
    };
    for (let sent = 0; sent < 4; sent++) take();
    expect(destroy).not.toHaveBeenCalled();
    take();
    expect(destroy).toHaveBeenCalled();
    message.emit('close');
    expect(socket.listenerCount('data')).toBe(0);
  });
});
