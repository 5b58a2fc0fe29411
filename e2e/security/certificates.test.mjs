/** Certificates that do not fit or do not last, or are renewed, on a real server. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { connect } from 'node:tls';
import { ServerProcess } from '../harness/cluster.mjs';
import { eventually, freePort, serverCommand } from '../harness/program.mjs';

describe('a server with certificates', () => {
  let folder;
  let port;
  let server;
  const at = (name) => join(folder, name);
  const make = (name) => {
    const kind = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', `/CN=${name}`];
    const more = ['-days', '60', '-addext', 'subjectAltName=IP:127.0.0.1'];
    execFileSync(
      'openssl',
      ['req', '-x509', ...kind, ...more, '-keyout', at(`${name}.key`), '-out', at(`${name}.pem`)],
      {
        stdio: 'ignore',
      },
    );
  };
  const hangUp = async (pattern) => {
    server.signal('SIGHUP');
    await eventually(`the log has ${pattern}`, async () => pattern.test(server.log));
  };
  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-certificates-'));
    for (const name of ['first', 'second']) make(name);
    copyFileSync(at('first.pem'), at('cert'));
    copyFileSync(at('first.key'), at('key'));
    port = await freePort();
    const tcp = { address: `127.0.0.1:${port}`, tls_cert_file: at('cert'), tls_key_file: at('key') };
    writeFileSync(at('c.json'), JSON.stringify({ storage: { inmem: {} }, listener: [{ tcp }] }));
    server = new ServerProcess([...serverCommand(), `-config=${at('c.json')}`], at('log'));
    await eventually('it starts', async () => server.log.includes('server started'));
  });
  after(async () => {
    if (server?.alive) await server.end();
    rmSync(folder, { recursive: true, force: true });
  });

  it('says until when they last', () => {
    assert.match(server.log, /INFO.*\/cert \(CN=first\) is valid until /);
  });

  it('keeps the old ones where new ones do not fit, and says why', async () => {
    copyFileSync(at('second.pem'), at('cert'));
    await hangUp(/ERROR.*certificates: reload failed.*listener 127.0.0.1:\d+: .*\/key is not the key of .*\/cert/);
  });

  it('says what it has taken', async () => {
    copyFileSync(at('second.key'), at('key'));
    await hangUp(/INFO.*\/cert \(CN=second\) is valid until /);
  });

  it('takes renewed ones without a signal, as those of a Secret in Kubernetes come, once they fit', async () => {
    const subject = () =>
      new Promise((resolve, reject) => {
        const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false }, () => {
          resolve(socket.getPeerCertificate().subject.CN);
          socket.destroy();
        }).once('error', reject);
      });
    copyFileSync(at('first.pem'), at('cert'));
    await eventually('it tells of half a pair', async () =>
      /WARN.*failed to reload the TLS certificates.*is not the key of/.test(server.log),
    );
    assert.equal(await subject(), 'second');
    copyFileSync(at('first.key'), at('key'));
    await eventually('the new one is shown', async () => (await subject()) === 'first');
  });
});
