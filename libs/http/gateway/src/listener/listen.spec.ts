import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { listen } from './listen.ts';

describe('a Unix socket', () => {
  const directory = mkdtempSync(join(tmpdir(), 'coffer-socket-'));
  afterAll(() => rmSync(directory, { recursive: true }));
  const at = (path: string) => ({ host: '', port: 0, socket: { path, mode: 0o640 } });

  it('replaces neither a file nor the socket of a running server', async () => {
    const [file, path] = [join(directory, 'file'), join(directory, 'socket')];
    writeFileSync(file, 'kept');
    await expect(listen(createServer(), at(file))).rejects.toMatchObject({ code: 'EADDRINUSE' });
    expect(readFileSync(file, 'utf8')).toBe('kept');
    const running = createServer((socket) => socket.destroy());
    await listen(running, at(path));
    await expect(listen(createServer(), at(path))).rejects.toMatchObject({ code: 'EADDRINUSE' });
    expect(statSync(path).mode & 0o777).toBe(0o640);
    running.close();
  });

  it.each([
    ['gid', /^socket_group: .*SupplementaryGroups=4321$/],
    ['uid', /^socket_user: .*CAP_CHOWN/],
  ])('names the remedy if it may not set the %s', async (member, expected) => {
    const server = createServer();
    const isRoot = process.geteuid?.() === 0;
    chmodSync(directory, 0o777);
    if (isRoot) process.seteuid?.(65534);
    try {
      const socket = { path: join(directory, member), [member]: 4321 };
      await expect(listen(server, { host: '', port: 0, socket })).rejects.toThrow(expected);
    } finally {
      if (isRoot) process.seteuid?.(0);
      server.close();
    }
  });
});
