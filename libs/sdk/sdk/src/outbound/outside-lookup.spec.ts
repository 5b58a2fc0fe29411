import dns from 'node:dns';
import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { jest } from '@jest/globals';
import { addressOutside, lookupOutside } from './outside-lookup.ts';

it('serves connections, and takes no thread of the system', async () => {
  const server = createServer((socket) => socket.end()).listen(0, '127.0.0.1');
  await new Promise((resolve) => server.once('listening', resolve));
  const { port } = server.address() as AddressInfo;
  const lookup = jest.spyOn(dns, 'lookup');
  for (const family of [0, 4]) {
    const socket = connect({ host: 'localhost', port, family, lookup: lookupOutside });
    await new Promise((resolve, reject) => socket.once('connect', resolve).once('error', reject));
    socket.destroy();
  }
  server.close();
  expect(await addressOutside('127.0.0.2')).toEqual({ address: '127.0.0.2', family: 4 });
  await expect(addressOutside('no name')).rejects.toMatchObject({ code: 'ENOTFOUND' });
  // A server that begins to listen in this process looks up 127.0.0.1.
  expect(lookup.mock.calls.filter(([host]) => host !== '127.0.0.1')).toEqual([]);
});
