import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as connectSecurely } from 'node:tls';
import { certify } from '@coffer/testing/certificates';
import { open } from './open-listener.fixture.ts';

const turn = (): Promise<void> => new Promise((next) => setTimeout(next, 2));
const GET = 'GET /v1/x HTTP/1.1\r\nHost: x\r\n\r\n';
const CRUMBS = 60;

describe('a connection whose request waits for its answer', () => {
  it.each([false, true])('holds one of the bytes that come singly meanwhile (TLS: %s)', async (isSecure) => {
    const { certPem: cert, keyPem: key } = await certify('CN=localhost');
    const asked = Promise.withResolvers<Socket>();
    const port = await open(isSecure ? { tls: { cert, key } } : {}, ({ socket }) => asked.resolve(socket));
    const place = { port, host: '127.0.0.1' };
    const client = isSecure ? connectSecurely({ ...place, rejectUnauthorized: false }) : connect(place);
    await once(client, isSecure ? 'secureConnect' : 'connect');
    client.setNoDelay(true).write(GET);
    const served = await asked.promise;
    for (let count = 0; count < CRUMBS; count++) {
      client.write('G');
      await turn();
    }
    expect(served.bytesRead - GET.length).toBeLessThan(CRUMBS / 2);
    client.destroy();
  });
});
