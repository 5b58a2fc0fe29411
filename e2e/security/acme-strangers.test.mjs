/** Servers that an ACME client names may lie, lead elsewhere, send too much or say nothing: each is given up, and nothing is left behind. */
import assert from 'node:assert/strict';
import { createServer as createWeb } from 'node:http';
import { createServer } from 'node:net';
import { createServer as createSecure } from 'node:tls';
import { readFileSync } from 'node:fs';
import { after, before, it } from 'node:test';
import { checkHttp } from '../../libs/plugins/secrets/pki/dist/acme/http-challenge.js';
import { checkTls } from '../../libs/plugins/secrets/pki/dist/acme/tls-challenge.js';
import { TestAuthority } from '../../libs/testing/dist/databases/index.js';
import { TestNameServer } from '../../libs/testing/dist/name-server.js';

const HOST = '127.80.43.4';
/** Allowed as well, and named by nobody. */
const OTHER = '127.80.43.5';
const failures = [];
let authority;
let names;
let tls;

const redirect = (location) => createWeb((_, response) => response.writeHead(302, { location }).end());
const plain = (answer) => createServer((socket) => socket.on('error', () => socket.destroy()) && answer(socket));
const secure = (answer, copies = 1, protocols = []) =>
  createSecure({ ...tls, cert: `${tls.cert}\n`.repeat(copies), ALPNProtocols: protocols }, (socket) => {
    socket.on('error', () => socket.destroy());
    answer(socket);
  });
const silent = () => undefined;
const page = 'HTTP/1.1 200 OK\r\n\r\n';

const CASES = [
  ['leads to the cloud', 80, () => redirect('http://169.254.169.254/latest'), '169.254.169.254 is a private address'],
  ['leads there in IPv6', 80, () => redirect('http://[::ffff:a9fe:a9fe]/latest'), 'private address'],
  [
    'leads there in octal numbers',
    80,
    () => redirect('http://0251.0376.0251.0376/'),
    '169.254.169.254 is a private address',
  ],
  [
    'leads to another host of an allowed network',
    80,
    () => redirect('http://inner.example.com/'),
    'no address was found',
  ],
  ['leads there by its address', 80, () => redirect(`http://${OTHER}/`), 'is a private address'],
  ['leads to another port', 80, () => redirect('http://web.example.com:8200/v1'), 'redirects must use http on port 80'],
  ['leads to a file', 80, () => redirect('file:///etc/passwd'), 'redirects must use http on port 80'],
  ['leads round in circles', 80, () => redirect('/again'), 'more than 10 redirects'],
  ['sends without end', 80, () => plain((socket) => socket.write(page + 'x'.repeat(100_000))), 'more than 512 bytes'],
  ['breaks off', 80, () => plain((socket) => socket.resetAndDestroy()), 'ECONNRESET'],
  ['breaks off its handshake', 443, () => plain((socket) => socket.end()), 'disconnected'],
  ['speaks no TLS', 443, () => plain((socket) => socket.write(page)), 'data that is not TLS'],
  ['speaks another protocol', 443, () => secure(silent), 'did not negotiate acme-tls/1'],
  ['shows another certificate', 443, () => secure(silent, 1, ['acme-tls/1']), 'expected a self-signed certificate'],
  ['shows many certificates', 443, () => secure(silent, 60, ['acme-tls/1']), 'more than 8 certificates'],
];

before(async () => {
  process.on('uncaughtException', (error) => failures.push(error));
  names = await TestNameServer.open();
  names.hosts.set('*', HOST);
  authority = await TestAuthority.create();
  const { certFile, keyFile } = await authority.issue('web', 'web.example.com');
  tls = { cert: readFileSync(certFile, 'utf8'), key: readFileSync(keyFile) };
});

after(() => {
  names.close();
  authority.remove();
  assert.deepEqual(failures, []);
});

for (const [what, port, open, message] of CASES)
  it(`a server that ${what} proves nothing`, async () => {
    const server = open();
    const connections = new Set();
    server.on('connection', (socket) => connections.add(socket));
    await new Promise((resolve) => server.listen(port, HOST, resolve));
    const proof = { identifier: { type: 'dns', value: 'web.example.com' }, token: 't', thumbprint: 'p' };
    const config = { dns_resolver: names.address, allowed_internal_addresses: [HOST, OTHER] };
    const check = port === 80 ? checkHttp : checkTls;
    const refusal = await check(proof, config, new AbortController().signal).then(
      () => 'nothing',
      (error) => error.message,
    );
    // First, or the next server finds its port taken.
    server.close();
    for (const socket of connections) socket.destroy();
    assert.match(refusal, new RegExp(message.replaceAll('.', '\\.')));
    assert.ok(!refusal.includes(HOST), 'strangers hear where a name leads');
  });
