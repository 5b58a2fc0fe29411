import type { ClientRequest } from 'node:http';

/**
 * Makes a request fail whose server answers `101 Switching Protocols`. Node would close it without `response` or
 * `error`, and neither a signal nor `destroy` would tell anybody afterwards: its caller would wait for ever.
 *
 * @returns the request
 */
export function refuseUpgrade(request: ClientRequest): ClientRequest {
  return request.once('upgrade', (_, socket) => {
    socket.destroy();
    request.emit('error', new Error('the server switched protocols (status 101) instead of sending a response'));
  });
}
