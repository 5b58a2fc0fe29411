/** Certificates that strangers show to a listener that demands some: those that are made to take long, and those of real clients. */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { createPublicKey } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect as connectPlain } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { connect, createSecureContext } from 'node:tls';
import { promisify } from 'node:util';
import { constrainedChain, dearChain, keyWithOwnCurve, ownCurveChain } from '@coffer/testing/certificates';
import { ServerProcess, call } from '../harness/cluster.mjs';
import { eventually, freePort, serverCommand } from '../harness/program.mjs';

const run = promisify(execFile);

/** Processor time that OpenSSL takes here to read one key of the kind that strangers show, in milliseconds. */
function oneKeyMs() {
  const key = keyWithOwnCurve(true);
  const before = process.cpuUsage();
  createPublicKey({ key, format: 'der', type: 'spki' });
  return process.cpuUsage(before).user / 1000;
}

describe('a listener that demands certificates', () => {
  let folder;
  let server;
  let plain;
  let port;
  const at = (name) => join(folder, name);

  /** @param issuer undefined: the certificate is its own */
  function make(name, kind, issuer, isAuthority = true) {
    const signed = issuer ? ['-CA', at(`${issuer}.pem`), '-CAkey', at(`${issuer}.key`)] : [];
    const use = isAuthority ? [] : ['-addext', 'basicConstraints=critical,CA:false'];
    const subject = ['-subj', `/CN=${name}`, '-addext', 'subjectAltName=IP:127.0.0.1', ...use];
    const files = ['-keyout', at(`${name}.key`), '-out', at(`${name}.pem`)];
    execFileSync('openssl', ['req', '-x509', '-nodes', '-newkey', ...kind, ...subject, ...signed, ...files], {
      stdio: 'ignore',
    });
  }

  const P256 = ['ec', '-pkeyopt', 'ec_paramgen_curve:P-256'];
  const CLIENTS = { rsa: ['rsa:2048'], elliptic: P256, edwards: ['ed25519'] };

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-dear-certificates-'));
    make('root', P256);
    make('upper', P256, 'root');
    make('lower', ['rsa:2048'], 'upper');
    for (const [name, kind] of Object.entries(CLIENTS)) make(name, kind, 'lower', false);
    execFileSync('sh', ['-c', 'cat lower.pem upper.pem root.pem > above.pem'], { cwd: folder });
    for (const name of Object.keys(CLIENTS))
      execFileSync('sh', ['-c', `cat ${name}.pem above.pem > ${name}-chain.pem`], { cwd: folder });
    const ports = [await freePort(), await freePort()];
    plain = `http://127.0.0.1:${ports[0]}`;
    port = ports[1];
    const tls = { tls_cert_file: at('root.pem'), tls_key_file: at('root.key'), tls_client_ca_file: at('root.pem') };
    const demands = { address: `127.0.0.1:${port}`, tls_require_and_verify_client_cert: true, ...tls };
    const listener = [{ tcp: { address: `127.0.0.1:${ports[0]}`, tls_disable: true } }, { tcp: demands }];
    writeFileSync(at('server.json'), JSON.stringify({ storage: { inmem: {} }, listener }));
    server = new ServerProcess([...serverCommand(), `-config=${at('server.json')}`], at('server.log'));
    await eventually('the server answers', async () => {
      if (!server.alive) throw new Error(server.log);
      return (await call(plain, 'GET', 'sys/seal-status')).status === 200;
    });
  });
  after(async () => {
    if (server?.alive) await server.end();
    rmSync(folder, { recursive: true, force: true });
  });

  const statusOf = async (name, version) => {
    const shown = ['--cert', at(`${name}-chain.pem`), '--key', at(`${name}.key`), '--cacert', at('root.pem')];
    const how = ['-sS', '-o', at('answer'), '-w', '%{http_code}', `--tlsv${version}`, '--tls-max', version];
    const { stdout } = await run('curl', [...how, ...shown, `https://127.0.0.1:${port}/v1/sys/seal-status`]);
    return stdout;
  };

  it('lets real clients in, with any usual key and a chain of four', async () => {
    for (const name of Object.keys(CLIENTS))
      for (const version of ['1.2', '1.3']) assert.equal(await statusOf(name, version), '200', `${name}, ${version}`);
  });

  it('computes nothing for who shows certificates that take long', async () => {
    const keyMs = oneKeyMs();
    const contexts = [ownCurveChain(4, true), constrainedChain(1000, 300), dearChain(60)].map(createSecureContext);
    for (const secureContext of contexts) {
      const socket = connect({ port, host: '127.0.0.1', secureContext, rejectUnauthorized: false });
      socket.on('error', () => undefined).resume();
      const closed = new Promise((resolve) => socket.once('close', resolve));
      const beganMs = server.processorMs;
      await closed;
      assert.equal((await call(plain, 'GET', 'sys/seal-status')).status, 200);
      // Each of these takes OpenSSL longer than three such keys.
      if (secureContext === contexts[0]) assert.ok(server.processorMs - beganMs < 2 * keyMs, 'it has read the keys');
    }
  });

  it('turns nobody away for what others of his address have sent', async () => {
    for (let count = 0; count < 50; count++) {
      const socket = connectPlain(port, '127.0.0.1');
      socket.on('error', () => undefined).resume();
      // A hello of TLS 1.3 that is none, and as much behind it as a client may send.
      socket.write(Buffer.concat([Buffer.from('160301000401000000', 'hex'), Buffer.alloc(60_000, 0x17)]));
      await once(socket, 'close');
    }
    assert.equal(await statusOf('elliptic', '1.3'), '200');
  });
});
