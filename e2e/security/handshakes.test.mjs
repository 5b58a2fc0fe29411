/** What somebody can do to a node by TLS handshakes, which cost a server far more than a client. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Duplex } from 'node:stream';
import { after, before, describe, it } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { ServerProcess, call } from '../harness/cluster.mjs';
import { eventually, freePort, pause, serverCommand } from '../harness/program.mjs';

/** The first message of a TLS client, to be sent again and again. */
const recordHello = () =>
  new Promise((resolve) => {
    const wire = new Duplex({ read: () => undefined, write: (hello) => resolve(hello) });
    connectTls({ socket: wire }).on('error', () => undefined);
  });

describe('a server with a large RSA key', () => {
  let folder;
  let server;
  let plain;
  let secured;
  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-handshakes-'));
    const [key, cert] = [join(folder, 'key'), join(folder, 'cert')];
    const kind = ['-newkey', 'rsa:4096', '-nodes', '-subj', '/CN=a'];
    execFileSync('openssl', ['req', '-x509', ...kind, '-keyout', key, '-out', cert], { stdio: 'ignore' });
    const ports = [await freePort(), await freePort()];
    plain = `http://127.0.0.1:${ports[0]}`;
    secured = ports[1];
    const listener = [
      { tcp: { address: `127.0.0.1:${ports[0]}`, tls_disable: true } },
      { tcp: { address: `127.0.0.1:${secured}`, tls_cert_file: cert, tls_key_file: key } },
    ];
    const config = join(folder, 'server.json');
    writeFileSync(config, JSON.stringify({ storage: { inmem: {} }, listener }));
    server = new ServerProcess([...serverCommand(), `-config=${config}`], join(folder, 'server.log'));
    await eventually('the server answers', async () => {
      if (!server.alive) throw new Error(server.log);
      return (await call(plain, 'GET', 'sys/seal-status')).status === 200;
    });
  });
  after(async () => {
    if (server?.alive) await server.end();
    rmSync(folder, { recursive: true, force: true });
  });

  it('answers others while a thousand shake hands at once', async () => {
    const hello = await recordHello();
    let answered = 0;
    const sockets = await Promise.all(
      Array.from(
        { length: 1000 },
        () =>
          new Promise((resolve, reject) => {
            const socket = connect(secured, '127.0.0.1', () => resolve(socket));
            socket.on('error', reject).once('data', () => answered++);
          }),
      ),
    );
    // All are accepted by then.
    await call(plain, 'GET', 'sys/seal-status');
    for (const socket of sockets) socket.write(hello);
    // They are there before the request.
    await pause(20);
    await call(plain, 'GET', 'sys/seal-status');
    const before = answered;
    for (const socket of sockets) socket.destroy();
    assert.ok(before < 200, `${before} handshakes went before the request`);
  });
});
