/**
 * What somebody without a token can do to a node with a few connections: each test leaves others served. A node that is
 * held up by it answers within minutes, or not at all.
 */
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, call, startDevServer } from '../harness/cluster.mjs';
import { pause, serverCommand } from '../harness/program.mjs';
import { RawConnection, rawRequest, requestText } from './raw-http.mjs';

/** A connection that only sends. */
function dial(url) {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname);
  socket.on('error', () => undefined);
  socket.resume();
  return socket;
}

/**
 * Sends requests without waiting for answers, for as long as the server takes them (6 s at most), and hangs up.
 *
 * @returns bytes that were taken off this process's hands
 */
async function pipeline(url, request, count) {
  const socket = dial(url);
  const piece = request.repeat(500);
  const endMs = Date.now() + 6000;
  let sent = 0;
  while (sent < count && !socket.destroyed && Date.now() < endMs) {
    sent += 500;
    if (socket.write(piece)) continue;
    const drained = new Promise((resolve) => socket.once('drain', () => resolve(true)));
    if (!(await Promise.race([drained, pause(3000)]))) break;
  }
  await pause(500);
  const taken = socket.bytesWritten - socket.writableLength;
  socket.destroy();
  return taken;
}

/** More than the buffers of both sockets, and far less than what is sent. */
const BUFFERS_BYTES = 16 * 1024 * 1024;

const message = (method, path, body) =>
  `${method} /v1/${path} HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`;

describe('strangers at one node', () => {
  let server;
  let token;
  before(async () => {
    server = await startDevServer();
    await call(server.url, 'POST', 'sys/auth/userpass', { token: 'root', body: { type: 'userpass' } });
    const made = await call(server.url, 'POST', 'auth/token/create', {
      token: 'root',
      body: { policies: ['default'] },
    });
    token = made.body.auth.client_token;
  });
  after(() => server?.stop());

  it('who pipeline without end and hang up leave nothing behind', async () => {
    const before = server.process.residentMiB;
    const login = message('POST', 'auth/userpass/login/nobody', '{"password":"x"}');
    assert.ok((await pipeline(server.url, login, 300_000)) < BUFFERS_BYTES);
    assert.equal((await call(server.url, 'GET', 'sys/health')).status, 200);
    assert.ok(server.process.residentMiB - before < 150, `${server.process.residentMiB - before} MiB more`);
  });

  it('who let large bodies stall stand in nobody’s way, with a token or without', async () => {
    const size = 32 * 1024 * 1024;
    const stall = (headers) => {
      const socket = dial(server.url);
      socket.write(`POST /v1/cubbyhole/a HTTP/1.1\r\nHost: a\r\n${headers}Content-Length: ${size}\r\n\r\n`);
      return new Promise((resolve) => {
        // Taken, or refused.
        socket.once('close', () => resolve(socket));
        socket.write(Buffer.alloc(size - 1, ' '), () => resolve(socket));
      });
    };
    const owners = ['', '', ...Array.from({ length: 9 }, () => `X-Vault-Token: ${token}\r\n`)];
    const sockets = await Promise.all(owners.map(stall));
    for (const length of [10, 1_000_000]) {
      const body = { data: { a: 'x'.repeat(length) } };
      const written = await call(server.url, 'POST', 'secret/data/p', { token: 'root', body });
      assert.equal(written.status, 200, JSON.stringify(written.body));
    }
    for (const socket of sockets) socket.destroy();
  });

  it('may send little, and hear what lifts the limit', async () => {
    const many = JSON.stringify({ a: Array.from({ length: 10_000 }, () => 'a') });
    const long = JSON.stringify({ a: 'x'.repeat(200_000) });
    for (const [body, status] of [
      [many, 400],
      [long, 413],
    ]) {
      const refused = await rawRequest(server.url, 'POST', '/v1/cubbyhole/a', { token: '', body });
      assert.equal(refused.status, status);
      assert.match(refused.body, /valid token/);
      // As for a small body: programs log in again.
      const ended = await rawRequest(server.url, 'POST', '/v1/cubbyhole/a', { token: 'hvs.ended', body });
      assert.equal(ended.status, 403);
      assert.match(ended.body, /permission denied/);
      assert.equal((await rawRequest(server.url, 'POST', '/v1/cubbyhole/a', { token, body })).status, 204);
    }
  });

  it('may send no more with a token where none is needed', async () => {
    for (const path of ['auth/userpass/login/large', 'sys/wrapping/lookup', 'sys/unseal', 'sys/init']) {
      const send = (length) => call(server.url, 'POST', path, { token, body: { password: 'x'.repeat(length) } });
      const refused = await send(70_000);
      assert.equal(refused.status, 413, path);
      assert.match(refused.body.errors[0], /at most 65536 bytes .* on unauthenticated paths/);
      assert.equal((await send(60_000)).status, 400, path);
    }
  });

  it('are told so before they have sent the body', async () => {
    const connection = new RawConnection(server.url);
    connection.send(
      `POST /v1/auth/userpass/login/large HTTP/1.1\r\nHost: a\r\nX-Vault-Token: ${token}\r\nContent-Length: 20000000\r\n\r\n{`,
    );
    const [answer] = await connection.answered();
    connection.close();
    assert.equal(answer.status, 413);
  });

  it('may have no more than 500,000 characters of names spelled', async () => {
    const body = { policies: ['É'.repeat(500_001)] };
    const refused = await call(server.url, 'POST', 'auth/token/create', { token: 'root', body });
    assert.deepEqual([refused.status, refused.body.errors], [400, ['policies: expected at most 500000 characters']]);
  });

  it('have no host name of thousands of letters read, though it would be that of their own page', async () => {
    const ask = async (host) => {
      const connection = new RawConnection(server.url);
      const origin = `http://${host.replace('xn--9ca', '%C3%A9')}`;
      connection.send(
        `GET /ui/v1/sys/health HTTP/1.1\r\nHost: ${host}\r\nOrigin: ${origin}\r\nX-Coffer-Session: idle\r\n\r\n`,
      );
      const [answer] = await connection.answered();
      connection.close();
      return answer.status;
    };
    assert.equal(await ask('xn--9ca.example'), 200);
    assert.equal(await ask(`xn--9ca.${'a'.repeat(8000)}`), 403);
  });

  it('get no token by having an answer wrapped, and a wrapping token proves nothing', async () => {
    const headers = { 'X-Vault-Wrap-TTL': '768h' };
    const root = { token: 'root', body: { password: 'x' } };
    await call(server.url, 'POST', 'auth/userpass/users/wrapped', root);
    const login = { token: '', headers, body: '{"password":"x"}' };
    const wrapped = await rawRequest(server.url, 'POST', '/v1/auth/userpass/login/wrapped', login);
    const wrapping = JSON.parse(wrapped.body).wrap_info.token;
    for (const path of ['internal/ui/mounts', 'internal/ui/namespaces', 'internal/specs/openapi', 'seal-status']) {
      for (const token of ['', wrapping]) {
        const { body } = await rawRequest(server.url, 'GET', `/v1/sys/${path}`, { token, headers });
        assert.equal(JSON.parse(body).wrap_info ?? null, null, path);
      }
    }
    const body = JSON.stringify({ a: 'x'.repeat(200_000) });
    const refused = await rawRequest(server.url, 'POST', '/v1/sys/wrapping/unwrap', { token: wrapping, body });
    assert.equal(refused.status, 403);
    const unwrapped = await rawRequest(server.url, 'POST', '/v1/sys/wrapping/unwrap', { token: wrapping, body: '{}' });
    assert.match(JSON.parse(unwrapped.body).auth.client_token, /^hvs\./);
  });

  it('get by long paths, many headers and many parameters no further', async () => {
    for (const [path, headers] of [
      [`/v1/${'a/'.repeat(30_000)}`, {}],
      [`/v1/sys/health?${'a=1&'.repeat(10_000)}`, {}],
      ['/v1/sys/health', Object.fromEntries(Array.from({ length: 1000 }, (_, at) => [`a${at}`, 'b']))],
    ]) {
      const connection = new RawConnection(server.url);
      connection.send(requestText('GET', path, { token: '', headers }));
      const [answer] = await connection.answered();
      connection.close();
      assert.ok([400, 403, 404, 431].includes(answer.status), `status ${answer.status}`);
    }
  });
});

describe('JSON that curl calls a form', () => {
  it('is JSON whatever comes before it, and stands in clear in no audit log', async () => {
    const server = await startDevServer();
    try {
      const root = { token: 'root' };
      await call(server.url, 'POST', 'sys/auth/userpass', { ...root, body: { type: 'userpass' } });
      await call(server.url, 'POST', 'auth/userpass/users/ann', { ...root, body: { password: 'canary-4711' } });
      const log = join(server.folder, 'audit.log');
      const options = { file_path: log };
      assert.equal(
        (await call(server.url, 'PUT', 'sys/audit/f', { ...root, body: { type: 'file', options } })).status,
        204,
      );
      const headers = { 'Content-Type': 'application/x-www-form-urlencoded' };
      const login = (before) =>
        rawRequest(server.url, 'POST', '/v1/auth/userpass/login/ann', {
          token: '',
          headers,
          body: `${before}{"password":"canary-4711"}`,
        });
      for (const before of ['', '\t', '\r\n', '\ufeff', '\ufeff\r\n', '\n\n\t'])
        assert.equal((await login(before)).status, 200);
      for (const before of ['\v', '\u00a0', '\u0000', 'x', '"']) assert.equal((await login(before)).status, 400);
      assert.doesNotMatch(readFileSync(log, 'utf8'), /canary/);
    } finally {
      await server.stop();
    }
  });
});

describe('strangers at a node with few descriptors', () => {
  const LIMIT = 400;
  let cluster;
  before(async () => {
    const command = ['/bin/sh', '-c', `ulimit -n ${LIMIT}; exec "$@"`, 'sh', ...serverCommand()];
    cluster = await Cluster.start({ nodes: 1, command });
    await cluster.mountKv();
  });
  after(() => cluster?.stop());

  it('who keep connections open leave enough for its storage and for others', async () => {
    const [node] = cluster.nodes;
    const sockets = new Set();
    let over = false;
    const open = () => {
      if (over) return;
      const socket = dial(node.url);
      sockets.add(socket);
      socket.once('close', () => {
        sockets.delete(socket);
        setTimeout(open, 20);
      });
    };
    for (let count = 0; count < 700; count++) open();
    try {
      await pause(500);
      for (let count = 0; count < 40; count++) {
        const { status } = await cluster.request(node, 'PUT', `kv/${count}`, { body: { a: 'x'.repeat(500_000) } });
        assert.equal(status, 204);
      }
      const { pid } = node.process;
      assert.ok(readdirSync(`/proc/${pid}/fd`).length < LIMIT * 0.75, `${readdirSync(`/proc/${pid}/fd`).length}`);
    } finally {
      over = true;
      for (const socket of sockets) socket.destroy();
    }
  });
});

describe('strangers at a standby', () => {
  let cluster;
  let standby;
  let active;
  before(async () => {
    cluster = await Cluster.start({ nodes: 2 });
    active = await cluster.active();
    [standby] = await cluster.standbys();
  });
  after(() => cluster?.stop());

  it('who pipeline what is forwarded leave nothing behind', async () => {
    const before = standby.process.residentMiB;
    const unwrap = message('POST', 'sys/wrapping/unwrap', '{"token":"x"}');
    assert.ok((await pipeline(standby.url, unwrap, 300_000)) < BUFFERS_BYTES);
    for (const node of cluster.nodes) assert.equal((await call(node.url, 'GET', 'sys/seal-status')).status, 200);
    assert.ok(standby.process.residentMiB - before < 150, `${standby.process.residentMiB - before} MiB more`);
  });

  it('are told from holders of a token that was made a moment ago elsewhere', async () => {
    const body = JSON.stringify({ a: 'x'.repeat(200_000) });
    for (let round = 0; round < 20; round++) {
      const made = await call(active.url, 'POST', 'auth/token/create', {
        token: cluster.token,
        body: { policies: ['default'] },
      });
      const token = made.body.auth.client_token;
      assert.equal((await rawRequest(standby.url, 'POST', '/v1/cubbyhole/a', { token, body })).status, 204);
    }
    const refused = await rawRequest(standby.url, 'POST', '/v1/cubbyhole/a', { token: 'hvs.invented', body });
    assert.equal(refused.status, 403);
  });
});
