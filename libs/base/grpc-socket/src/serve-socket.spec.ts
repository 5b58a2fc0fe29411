import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, utimesSync } from 'node:fs';
import { connect } from 'node:http2';
import type { ClientHttp2Session } from 'node:http2';
import { createConnection } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { handleUnaryCall } from '@grpc/grpc-js';
import { serveSocket } from './serve-socket.ts';
import type { OpenSocket } from './serve-socket.ts';

const bytes = { serialize: (sent: Buffer) => sent, deserialize: (sent: Buffer) => sent };
const ASK = {
  path: '/Test/Ask',
  requestStream: false,
  responseStream: false,
  requestSerialize: bytes.serialize,
  requestDeserialize: bytes.deserialize,
  responseSerialize: bytes.serialize,
  responseDeserialize: bytes.deserialize,
};

it('needs no folder but that of the socket, and leaves nothing else there', async () => {
  const above = mkdtempSync(join(tmpdir(), 'grpc-socket-'));
  const folder = join(above, 'run');
  mkdirSync(folder);
  utimesSync(above, 1, 1);
  const socket = await serveSocket(join(folder, 's'), {}, { Ask: ASK }, {});
  expect(readdirSync(folder)).toEqual(['s']);
  expect(statSync(join(folder, 's')).mode & 0o777).toBe(0o600);
  expect(statSync(above).mtimeMs).toBe(1000);
  await socket.close();
  expect(readdirSync(folder)).toEqual([]);
  rmSync(above, { recursive: true });
});

describe('connections', () => {
  let folder: string;
  let path: string;
  let socket: OpenSocket;
  let onCall: handleUnaryCall<Buffer, Buffer>;

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'grpc-socket-'));
    path = join(folder, 's');
    onCall = ({ request }, respond) => respond(null, request);
    const Ask: typeof onCall = (call, respond) => onCall(call, respond);
    socket = await serveSocket(path, {}, { Ask: ASK }, { Ask });
  });
  afterEach(async () => {
    await socket.close();
    rmSync(folder, { recursive: true });
  });

  const dial = (connection = createConnection(path)) =>
    connect('http://localhost', { createConnection: () => connection });
  const MESSAGE = Buffer.from('000000000161', 'hex');
  const send = (session: ClientHttp2Session, headers = {}) =>
    session
      .request({
        ':method': 'POST',
        ':path': ASK.path,
        ':authority': path,
        'content-type': 'application/grpc',
        ...headers,
      })
      .end(MESSAGE);

  it('accepts a path as the authority, while entries leave the header table', async () => {
    onCall = ({ metadata }, respond) =>
      respond(null, Buffer.from(`${String(metadata.get('a'))} ${String(metadata.get('b'))}`));
    const session = dial();
    for (let call = 0; call < 60; call++) {
      const headers = { a: String(call).repeat(150), b: String(call % 5) };
      expect((await buffer(send(session, headers))).subarray(5).toString()).toBe(`${headers.a} ${headers.b}`);
    }
  });

  it('completes a call that is in flight when it closes', async () => {
    const closed = Promise.withResolvers<void>();
    onCall = ({ request }, respond) => {
      closed.resolve(socket.close());
      setImmediate(() => respond(null, request));
    };
    expect(await buffer(send(dial()))).toEqual(MESSAGE);
    await closed.promise;
  });

  it('cancels the call of a client that disconnects', async () => {
    const connection = createConnection(path);
    const cancelled = new Promise((resolve) => {
      onCall = (call) => {
        call.once('cancelled', () => resolve(call.cancelled));
        connection.destroy();
      };
    });
    send(dial(connection));
    expect(await cancelled).toBe(true);
  });

  it('disconnects a client that does not speak HTTP/2, and serves the next', async () => {
    const connection = createConnection(path).resume();
    connection.write('GET /health/ready HTTP/1.1\r\nHost: localhost\r\n\r\n');
    await once(connection, 'close');
    expect(await buffer(send(dial()))).toEqual(MESSAGE);
  });
});
