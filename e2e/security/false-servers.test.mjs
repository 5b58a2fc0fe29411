/** Servers that a mount names, and that answer what the client libraries of the program read for ever, or nothing at all. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createServer as createSecureServer } from 'node:https';
import { createServer } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { call, startDevServer } from '../harness/cluster.mjs';
import { eventually, serverCommand } from '../harness/program.mjs';
import { TestAuthority } from '../../libs/testing/dist/databases/index.js';

/** So that a machine with many descriptors shows what one with few of them suffers. */
const FEW_DESCRIPTORS = ['sh', '-c', 'ulimit -n 1024; exec "$@"', 'sh'];

let server;
let authority;
const servers = [];
before(async () => {
  authority = await TestAuthority.create();
  const env = { SSL_CERT_FILE: authority.caFile };
  server = await startDevServer({ command: [...FEW_DESCRIPTORS, ...serverCommand()], env });
});
after(async () => {
  for (const other of servers) other.close();
  await server?.stop();
  authority?.remove();
});

const ask = (method, path, body) => call(server.url, method, path, { token: 'root', body });

/** @returns the port of a server that does so with each connection */
async function serving(serve) {
  const other = createServer(serve);
  servers.push(other);
  await new Promise((resolve) => other.listen(0, '127.0.0.1', resolve));
  return other.address().port;
}

/** @returns the port of a server that says this to each question */
const answering = (hex) =>
  serving((socket) => {
    socket.on('error', () => undefined);
    socket.on('data', () => socket.write(Buffer.from(hex, 'hex')));
  });

describe('a node goes on beside', () => {
  it('a false PostgreSQL, whose notice does not end', async () => {
    await ask('POST', 'sys/mounts/database', { type: 'database' });
    const port = await answering('4e00000004');
    const refused = await ask('POST', 'database/config/false', {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${port}/x?sslmode=disable`,
      username: 'ann',
      password: 'secret',
    });
    assert.equal(refused.status, 400);
    assert.equal((await ask('GET', 'sys/health')).status, 200);
  });

  it('a false directory, whose text is longer than its message', async () => {
    await ask('POST', 'sys/mounts/ldap', { type: 'ldap' });
    const url = `ldap://127.0.0.1:${await answering('300c02010161070a01000400045a')}`;
    await ask('POST', 'ldap/config', { url, binddn: 'cn=ann', bindpass: 'secret', request_timeout: 5 });
    assert.equal((await ask('POST', 'ldap/check')).status, 500);
    assert.equal((await ask('GET', 'sys/health')).status, 200);
  });

  it('servers that say nothing, which get few of its descriptors', async () => {
    const silent = new Set();
    const port = await serving((socket) => {
      silent.add(socket);
      socket.resume().on('error', () => undefined);
      socket.on('close', () => silent.delete(socket));
    });
    const configure = (mount, to) =>
      ask('POST', `${mount}/config/false`, {
        plugin_name: 'postgresql-database-plugin',
        connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${to}/x?sslmode=disable`,
        username: 'ann',
        password: 'secret',
      });
    for (const mount of ['flooded', 'other']) await ask('POST', `sys/mounts/${mount}`, { type: 'database' });
    const errors = [];
    const asked = Array.from({ length: 400 }, async () => {
      const { body } = await configure('flooded', port);
      errors.push(body.errors[0]);
    });
    await eventually('most have given way', () => errors.length > 300);
    assert.match(errors[0], /a mount may have at most 32 outbound connections/);
    await eventually('few are left', () => silent.size <= 32);
    const refused = await configure('other', await answering('4e00000004'));
    assert.doesNotMatch(refused.body.errors[0], /may have/);
    for (const socket of silent) socket.destroy();
    await Promise.all(asked);
  });
});

it('a server outside is trusted where the machine trusts its authority', async () => {
  const { certFile, keyFile } = await authority.issue('server');
  const tls = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  const broker = createSecureServer(tls, (_, response) => response.end('{"name":"ann"}'));
  servers.push(broker);
  await new Promise((resolve) => broker.listen(0, '127.0.0.1', resolve));
  await ask('POST', 'sys/mounts/rabbitmq', { type: 'rabbitmq' });
  const connection_uri = `https://127.0.0.1:${broker.address().port}`;
  const { status, body } = await ask('POST', 'rabbitmq/config/connection', {
    connection_uri,
    username: 'ann',
    password: 'secret',
  });
  assert.equal(status, 204, JSON.stringify(body));
});
