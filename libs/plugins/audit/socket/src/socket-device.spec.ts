import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLog, systemClock } from '@coffer/kernel';
import type { AuditDeviceContext } from '@coffer/sdk';
import { until } from '@coffer/testing';
import { SocketDevice } from './socket-device.ts';
import { parseSocketOptions } from './socket-options.ts';

const context: AuditDeviceContext = { clock: systemClock, log: silentLog, logFolders: [], standing: 'new' };
const open = (options: Readonly<Record<string, string>>): Promise<SocketDevice> =>
  SocketDevice.open(parseSocketOptions(options), context);

/** Keeps what it is sent, unless it hangs. */
class Receiver {
  text = '';
  readonly sockets: Socket[] = [];
  readonly server: Server;

  constructor(hangs = false) {
    this.server = createServer((socket) => {
      this.sockets.push(socket);
      socket.on('error', () => undefined);
      if (hangs) socket.pause();
      else socket.on('data', (data) => (this.text += data.toString()));
    });
  }

  async listen(at: number | string): Promise<this> {
    await once(typeof at === 'string' ? this.server.listen(at) : this.server.listen(at, '127.0.0.1'), 'listening');
    return this;
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  async stop(): Promise<void> {
    const closed = once(this.server, 'close');
    this.server.close();
    for (const socket of this.sockets) socket.destroy();
    await closed;
  }
}

describe('parseSocketOptions', () => {
  it('has the defaults of Vault', () => {
    expect(parseSocketOptions({ address: 'logs.example.com:9090' })).toEqual({
      receiver: { type: 'tcp', host: 'logs.example.com', port: 9090 },
      timeoutMs: 2_000,
    });
    expect(parseSocketOptions({ address: '[::1]:514', socket_type: 'udp', write_timeout: '500ms' })).toEqual({
      receiver: { type: 'udp', host: '::1', port: 514 },
      timeoutMs: 1_000,
    });
    expect(parseSocketOptions({ address: '/run/a', socket_type: 'unix' }).receiver).toEqual({
      type: 'unix',
      path: '/run/a',
    });
  });

  it.each([
    [{}, 'address is required'],
    [{ address: 'host' }, 'a host and a port'],
    [{ address: 'host:0' }, 'a host and a port'],
    [{ address: 'host:65536' }, 'a host and a port'],
    [{ address: 'http://host:80' }, 'a host and a port'],
    [{ address: 'a', socket_type: 'unix' }, 'absolute path'],
    [{ address: 'a:1', socket_type: 'tls' }, 'unknown socket_type "tls"'],
    [{ address: 'a:1', write_timeout: '0s' }, 'write_timeout'],
    [{ address: 'a:1', write_timeout: '-1s' }, 'write_timeout'],
    [{ address: 'a:1', write_timeout: '2m' }, 'write_timeout'],
    [{ address: 'a:1', write_timeout: 'soon' }, 'write_timeout'],
  ])('refuses %j', (options: Readonly<Record<string, string>>, text) => {
    expect(() => parseSocketOptions(options)).toThrow(text);
  });
});

describe('SocketDevice', () => {
  it('sends lines in their order, over TCP and over a socket in the file system', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'coffer-socket-'));
    const lines = Array.from({ length: 500 }, (_, index) => `{"line":${String(index)}}`);
    const path = join(folder, 'audit');
    for (const at of [0, path]) {
      const receiver = await new Receiver().listen(at);
      const options =
        at === 0 ? { address: `127.0.0.1:${String(receiver.port)}` } : { address: path, socket_type: 'unix' };
      const device = await open(options);
      await Promise.all(lines.map((line) => device.write(line)));
      await device.reopen();
      await device.write('last');
      await device.close();
      await until(() => receiver.text.endsWith('last\n'));
      expect(receiver.text).toBe([...lines, 'last', ''].join('\n'));
      await receiver.stop();
    }
    await rm(folder, { recursive: true });
  });

  it('sends a datagram for each line over UDP, and goes on after nobody listened', async () => {
    const bind = async (port: number): Promise<ReturnType<typeof createSocket>> => {
      const socket = createSocket('udp4');
      socket.bind(port, '127.0.0.1');
      await once(socket, 'listening');
      return socket;
    };
    const first = await bind(0);
    const { port } = first.address();
    const device = await open({ address: `localhost:${String(port)}`, socket_type: 'udp' });
    const message = once(first, 'message');
    await device.write('one');
    expect(String((await message)[0])).toBe('one\n');
    first.close();
    for (let line = 0; line < 5; line++) await device.write('lost');
    const second = await bind(port);
    const next = once(second, 'message');
    await device.write('two');
    expect(String((await next)[0])).toBe('two\n');
    await expect(device.write('x'.repeat(70_000))).rejects.toMatchObject({ code: 'EMSGSIZE' });
    await device.close();
    second.close();
  });

  it('is not opened where nobody answers, and tells nothing of the file system', async () => {
    const receiver = await new Receiver().listen(0);
    const address = `127.0.0.1:${String(receiver.port)}`;
    await receiver.stop();
    await expect(open({ address })).rejects.toThrow('ECONNREFUSED');
    const texts = await Promise.all(
      ['/etc/passwd', '/none/a'].map((path) =>
        open({ address: path, socket_type: 'unix' }).catch((error: Error) => error.message.replace(path, '')),
      ),
    );
    expect(texts[0]).toContain('nothing is listening at');
    expect(texts[0]).toBe(texts[1]);
  });

  it('connects anew to a receiver that was away, and fails meanwhile', async () => {
    const before = await new Receiver().listen(0);
    const { port } = before;
    const device = await open({ address: `127.0.0.1:${String(port)}` });
    await device.write('one');
    await until(() => before.text === 'one\n');
    await before.stop();
    await until(() => before.sockets.every(({ closed }) => closed));
    await expect(device.write('two').then(() => device.write('two'))).rejects.toMatchObject({ code: 'ECONNREFUSED' });
    const next = await new Receiver().listen(port);
    await Promise.all([device.write('three'), device.write('four')]);
    await until(() => next.text === 'three\nfour\n');
    expect(next.sockets).toHaveLength(1);
    await device.close();
    await next.stop();
  });

  it('gives up all lines behind a receiver that hangs, and keeps none of them, also after a rest', async () => {
    const receiver = await new Receiver(true).listen(0);
    const device = await open({ address: `127.0.0.1:${String(receiver.port)}`, write_timeout: '1s' });
    await new Promise((resolve) => setTimeout(resolve, 1_100));
    const begun = performance.now();
    const line = 'x'.repeat(2 ** 20);
    const results = await Promise.allSettled(Array.from({ length: 32 }, () => device.write(line)));
    const failed = results.filter((result) => result.status === 'rejected');
    // The machine's own buffers take a few.
    expect(failed.length).toBeGreaterThan(8);
    for (const { reason } of failed) expect(String(reason)).toContain('timed out after 1 s');
    // They share one timeout, and do not wait for it one after the other.
    expect(performance.now() - begun).toBeLessThan(failed.length * 1000);
    // What counts as taken does arrive, once the receiver reads.
    let bytes = 0;
    const [socket] = receiver.sockets;
    socket?.on('data', (data) => (bytes += data.length)).resume();
    await until(() => socket?.closed === true);
    expect(bytes).toBeGreaterThanOrEqual((results.length - failed.length) * (line.length + 1));
    await device.close();
    await receiver.stop();
  });
});
