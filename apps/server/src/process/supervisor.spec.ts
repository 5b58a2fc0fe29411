import { closeSync, mkdtempSync, readSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import { openDatagram } from '@coffer/unix-datagram';
import { Supervisor } from './supervisor.ts';

const folder = mkdtempSync(join(tmpdir(), 'coffer-supervisor-'));
afterAll(() => rmSync(folder, { recursive: true }));

it.each([join(folder, 'notify'), `@coffer-supervisor-${String(process.pid)}`])(
  'hears at %s how the server is (needs Linux: Unix datagrams)',
  async (path) => {
    const socket = openDatagram(path, 'bind');
    const heard = (): string => {
      const buffer = Buffer.alloc(100);
      return buffer.toString('utf8', 0, readSync(socket, buffer));
    };
    const complaints: string[] = [];
    const supervisor = await Supervisor.find({ NOTIFY_SOCKET: path }, (text) => complaints.push(text));
    supervisor.tell('ready');
    expect(heard()).toBe('READY=1');
    supervisor.tell('reloading');
    expect(heard()).toMatch(/^RELOADING=1\nMONOTONIC_USEC=\d{4,}$/);
    supervisor.tell('stopping');
    expect(heard()).toBe('STOPPING=1');
    closeSync(socket);
    supervisor.tell('ready');
    expect(complaints).toEqual([expect.stringContaining('failed to notify systemd of "ready"')]);
  },
);

it('is none where nobody asks, and none that cannot be reached keeps a server from starting (needs Linux: Unix datagrams)', async () => {
  const complaints: string[] = [];
  (await Supervisor.find({}, (text) => complaints.push(text))).tell('ready');
  expect(complaints).toEqual([]);
  (await Supervisor.find({ NOTIFY_SOCKET: join(folder, 'nobody') }, (text) => complaints.push(text))).tell('ready');
  expect(complaints).toEqual([expect.stringContaining('ENOENT')]);
});
