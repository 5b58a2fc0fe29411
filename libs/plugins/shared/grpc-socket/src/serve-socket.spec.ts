import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serveSocket } from './serve-socket.ts';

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
