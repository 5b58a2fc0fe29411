import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { systemClock } from '@coffer/kernel';
import { BSON } from 'mongodb';
import { MongodbDriver } from './mongodb.driver.ts';
import { settingsFor, urlOf } from './mongodb.fixture.ts';

function header(length: number, opCode: number): Buffer {
  const bytes = Buffer.alloc(16);
  bytes.writeInt32LE(length);
  bytes.writeInt32LE(opCode, 12);
  return bytes;
}

function reply(document: object): Buffer {
  const body = BSON.serialize({ ok: 1, minWireVersion: 0, maxWireVersion: 21, ...document });
  return Buffer.concat([header(21 + body.length, 2013), Buffer.alloc(5), body]);
}

const scram = { payload: Buffer.from('r=a,s=YQ==,i=2000000000') };

it.each([
  ['a huge message', header(2 ** 30, 2013), 'at most 1 MiB'],
  ['a compressed message', header(100, 2012), 'uncompressed'],
  ['endless hashing', reply({ ismaster: true, speculativeAuthenticate: scram }), 'SCRAM iterations'],
  ['a Unix socket as a member', reply({ hosts: ['/missing/db.sock'] }), /has no reachable primary$/],
])('leaves a server that responds with %s', async (_, response, message) => {
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy()).on('data', () => socket.write(response));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = urlOf((server.address() as AddressInfo).port, '?serverSelectionTimeoutMS=1');
  const driver = new MongodbDriver(settingsFor(url), { clock: systemClock });
  await expect(driver.verify(new AbortController().signal)).rejects.toThrow(message);
  await once(server.close(), 'close');
});
