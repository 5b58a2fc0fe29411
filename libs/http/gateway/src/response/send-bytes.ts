import type { ServerResponse } from 'node:http';

/** Bytes of one write. TLS encrypts all of a write at once, into a copy. */
const WRITE_BYTES = 1024 * 1024;

/** Ends a response with a body, which is written no faster than the client reads it. */
export function sendBytes(response: ServerResponse, body: Uint8Array): void {
  if (body.length <= WRITE_BYTES) {
    response.end(body);
    return;
  }
  response.write(body.subarray(0, WRITE_BYTES), (error) => {
    if (error) response.destroy(error);
    else setImmediate(sendBytes, response, body.subarray(WRITE_BYTES));
  });
}
