import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as connectSecurely } from 'node:tls';
import { certify } from '@coffer/testing/certificates';
import { GatewayLimits } from './gateway-limits.ts';
import { Listener } from '../listener/listener.ts';
import { BASE, opened } from '../listener/open-listener.fixture.ts';
import type { RequestHandler } from '../request-handler.ts';

const FILE = randomBytes(24 << 20);
const GET = 'GET /ui/file HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n';
const turn = (): Promise<void> => new Promise((next) => setTimeout(next, 5));
const sumOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

describe.each([
  ['plain', false],
  ['with TLS', true],
])('a large page, %s', (_, isSecure) => {
  async function open() {
    const { certPem: cert, keyPem: key } = await certify('CN=localhost');
    const limits = new GatewayLimits();
    const options = { ...BASE, ...(isSecure && { tls: { cert, key } }) };
    const listener = new Listener({} as RequestHandler, (_, response) => response.end(FILE), options, limits);
    await listener.open();
    opened.push(listener);
    const { port } = listener;
    const ask = (): Socket => {
      const place = { port, host: '127.0.0.1' };
      const socket = isSecure ? connectSecurely({ ...place, rejectUnauthorized: false }) : connect(place);
      socket.on('error', () => undefined).write(GET);
      return socket;
    };
    return { bodies: limits.bodies, ask };
  }

  it('is counted, with copies of one piece at most, while its client takes none of it', async () => {
    const { bodies, ask } = await open();
    const clients = Array.from({ length: 8 }, ask);
    // Four copies of one piece for each, beside the heads.
    const copiesBytes = isSecure ? 4 * 64 * 1024 : 0;
    while (bodies.bytes < clients.length * (FILE.length + copiesBytes)) await turn();
    expect(bodies.bytes).toBeLessThan(clients.length * (FILE.length + copiesBytes + 1024));
    for (const client of clients) client.destroy();
    while (bodies.bytes > 0) await turn();
  });

  it('arrives whole', async () => {
    const pieces: Buffer[] = [];
    const socket = (await open()).ask().on('data', (piece: Buffer) => pieces.push(piece));
    await once(socket, 'close');
    expect(sumOf(Buffer.concat(pieces).subarray(-FILE.length))).toBe(sumOf(FILE));
  });
});
