/** nginx serves the agent's certificate and key, which separate templates write, through renewals and restarts. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, beforeEach, describe, it } from 'node:test';
import { connect } from 'node:tls';
import { ServerProcess, must, startDevServer } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { coffer, eventually, freePort } from '../harness/program.mjs';

const NGINX = '/usr/sbin/nginx';
const RESTARTS = isLong ? 5 : 1;
const RENEWALS_PER_START = isLong ? 4 : 1;
const FIELDS = { secret: ['.Data.certificate', '.Data.private_key'], pkiCert: ['.Cert', '.Key'] };

describe('nginx beside the agent', () => {
  let server, ca, folder, port, processes;
  const at = (name) => join(folder, name);
  const read = (name) => (existsSync(at(name)) ? readFileSync(at(name), 'utf8') : '');
  const nginx = () => [NGINX, '-p', folder, '-e', 'stderr', '-c', at('nginx.conf')];

  before(async () => {
    server = await startDevServer();
    await must(server, 'POST', 'sys/mounts/pki', { type: 'pki' });
    const root = await must(server, 'POST', 'pki/root/generate/internal', { common_name: 'root', key_type: 'ec' });
    ca = root.data.certificate;
    await must(server, 'POST', 'pki/roles/web', {
      allow_any_name: true,
      key_type: 'ec',
      not_before_duration: '1s',
      ttl: '100s',
    });
  });
  after(() => server?.stop());

  beforeEach(async () => {
    [folder, port, processes] = [mkdtempSync(join(tmpdir(), 'coffer-nginx-')), await freePort(), []];
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path tmp;`);
    writeFileSync(at('token'), server.token);
    writeFileSync(
      at('nginx.conf'),
      `daemon off; pid nginx.pid; events {}
       http {
         access_log off; ${temporary.join(' ')}
         server { listen 127.0.0.1:${port} ssl; ssl_certificate tls.crt; ssl_certificate_key tls.key; }
       }`,
    );
  });
  afterEach(async () => {
    for (const each of processes.toReversed()) await each.end('SIGTERM');
    rmSync(folder, { recursive: true });
  });

  function start(command, log) {
    processes.push(new ServerProcess(command, at(log)));
    return processes.at(-1);
  }

  /** Only the certificate's template has a command, and it comes first. */
  function startAgent(kind, parameter, settings) {
    const [certificate, key] = FIELDS[kind].map((field) =>
      JSON.stringify(`{{ with ${kind} "pki/issue/web" "common_name=a.test" "${parameter}" }}{{ ${field} }}{{ end }}`),
    );
    const run = nginx().join(' ');
    writeFileSync(
      at('agent.hcl'),
      `${settings}
       vault { address = "${server.url}" }
       auto_auth { method "token_file" { config = { token_file_path = "${at('token')}" } } }
       template {
         destination = "${at('tls.crt')}"
         contents = ${certificate}
         command = "${run} -qt; echo $? >> ${at('checks')}; [ ! -s ${at('nginx.pid')} ] || ${run} -s reload"
       }
       template { destination = "${at('tls.key')}" contents = ${key} }`,
    );
    return start([coffer, 'agent', `-config=${at('agent.hcl')}`], 'agent.log');
  }

  async function renderOnce(kind, parameter = '') {
    const agent = startAgent(kind, parameter, 'exit_after_auth = true');
    await eventually('the agent has exited', () => !agent.alive);
    assert.match(read('checks'), /^(0\n)+$/, agent.log);
    return read('tls.crt') + read('tls.key');
  }

  /** The handshake verifies the chain and the name, and that nginx has the certificate's key. */
  async function servedSerial() {
    const socket = connect({ host: '127.0.0.1', port, servername: 'a.test', ca });
    try {
      await once(socket, 'secureConnect');
      return socket.getPeerCertificate().serialNumber;
    } finally {
      socket.destroy();
    }
  }

  for (const kind of Object.keys(FIELDS))
    it(`serves a matching pair from ${kind}`, async (t) => {
      await renderOnce(kind);
      start(nginx(), 'nginx.log');
      const served = new Set([await eventually('nginx listens', servedSerial)]);
      for (let restart = 0; restart < RESTARTS; restart++) {
        const agent = startAgent(kind, '', 'template_config { lease_renewal_threshold = 0.04 }');
        // The first new certificate may be that of the start.
        const wanted = served.size + 1 + RENEWALS_PER_START;
        await eventually(
          'nginx has served the renewals',
          async () => served.add(await servedSerial()).size >= wanted,
          undefined,
          250,
        );
        await agent.end('SIGTERM');
        assert.match(read('checks'), /^(0\n)+$/, agent.log);
      }
      t.diagnostic(`${served.size} certificates served, ${RESTARTS} restarts`);
    });

  it('exits with 1 after a failed reload, if it runs once', async () => {
    writeFileSync(at('nginx.pid'), 'invalid');
    const agent = startAgent('pkiCert', '', 'exit_after_auth = true');
    await eventually('the agent has exited', () => !agent.alive);
    assert.match(agent.log, /the template command failed/);
    assert.equal(await agent.end(), 1);
  });

  it('keeps the pair of pkiCert after a restart, unless the names have changed', async () => {
    const first = await renderOnce('pkiCert', 'alt_names=b.test');
    assert.equal(await renderOnce('pkiCert', 'alt_names=b.test'), first);
    assert.notEqual(await renderOnce('pkiCert', 'alt_names=c.test'), first);
    assert.equal(read('checks'), '0\n0\n');
  });
});
