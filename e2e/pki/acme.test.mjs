/**
 * Certificates by ACME, judged by strangers' clients: lego, dehydrated, uacme, acme-client and certbot get, renew and revoke
 * them by each kind of challenge that they have, from a cluster of three, each kind by another node.
 */
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import acme from 'acme-client';
import { TestNameServer } from '../../libs/testing/dist/name-server.js';
import { Cluster, cleanEnvironment } from '../harness/cluster.mjs';
import { showProofs } from './acme-proofs.mjs';

/** Challenges come to ports 80 and 443: nobody else has them at this address. */
const HOST = '127.80.43.1';
const folder = mkdtempSync(join(tmpdir(), 'coffer-acme-'));
const run = promisify(execFile);
let cluster;
let names;

const ask = async (method, path, body) => {
  const { status, body: answer } = await cluster.request(await cluster.active(), method, path, { body });
  assert.ok(status < 300, `${path}: ${status} ${JSON.stringify(answer)}`);
  return answer?.data;
};

/** A client's program. It shows its words only where it fails. */
async function client(command, args, env = {}) {
  try {
    const { stdout, stderr } = await run(command, args, { env: { ...cleanEnvironment(), ...env }, timeout: 240_000 });
    return stdout + stderr;
  } catch (error) {
    error.message += `\n${error.stdout}${error.stderr}${cluster.logs(3000)}`;
    throw error;
  }
}

/** Has clients speak to one of the nodes: the directory names its addresses. */
async function through(node) {
  const path = `${node.url}/v1/pki`;
  await ask('POST', 'pki/config/cluster', { path });
  return path;
}

const revokedMs = async (certificate) => {
  const serial = certificate.serialNumber.toLowerCase().match(/../g).join(':');
  return (await ask('GET', `pki/cert/${serial}`)).revocation_time * 1000;
};

before(async () => {
  names = await TestNameServer.open();
  names.hosts.set('*', HOST);
  // What clients lay out is a file for each name.
  names.texts.get = (name) => readdirSync(folder).includes(name) && [readFileSync(join(folder, name), 'utf8').trim()];
  writeFileSync(
    join(folder, 'dns.sh'),
    `#!/bin/sh\nname=\${2%.}\n[ "$1" = present ] && echo "$3" > "${folder}/$name" || rm "${folder}/$name"\n`,
  );
  chmodSync(join(folder, 'dns.sh'), 0o755);
  cluster = await Cluster.start();
  await ask('POST', 'sys/mounts/pki', { type: 'pki', config: { max_lease_ttl: '8760h' } });
  const { certificate } = await ask('POST', 'pki/root/generate/internal', {
    common_name: 'Ours',
    key_type: 'ec',
    ttl: '8760h',
  });
  writeFileSync(join(folder, 'root.pem'), certificate);
  await ask('POST', 'pki/roles/web', {
    allowed_domains: 'example.com',
    allow_subdomains: true,
    key_type: 'ec',
    ttl: '48h',
  });
  await through(await cluster.active());
  await ask('POST', 'pki/config/acme', {
    enabled: true,
    dns_resolver: names.address,
    allowed_internal_addresses: HOST,
  });
});

after(async () => {
  await cluster?.stop();
  names?.close();
  rmSync(folder, { recursive: true, force: true });
});

describe('lego', () => {
  const KINDS = {
    'http-01': () => ['--http', '--http.port', `${HOST}:80`],
    'tls-alpn-01': () => ['--tls', '--tls.port', `${HOST}:443`],
    'dns-01': () => ['--dns', 'exec', '--dns.disable-cp', '--dns.resolvers', names.address],
  };
  const SECONDS = { EXEC_PROPAGATION_TIMEOUT: '60', EXEC_POLLING_INTERVAL: '1', EXEC_SEQUENCE_INTERVAL: '1' };

  for (const [at, [kind, flags]] of Object.entries(KINDS).entries())
    it(`gets, renews and revokes a certificate by ${kind}`, async () => {
      const place = await through(cluster.nodes[at]);
      const domains = kind === 'dns-01' ? ['*.example.com', 'example.com'] : [`${kind}.example.com`];
      const path = join(folder, kind);
      const directory = `${place}/${kind === 'dns-01' ? 'acme' : 'roles/web/acme'}/directory`;
      const lego = (hosts, ...args) => {
        const who = ['--server', directory, '--accept-tos', '--email', 'ops@example.com', '--path', path];
        const what = hosts.flatMap((name) => ['--domains', name]);
        return client('lego', [...who, ...flags(), ...what, ...args], {
          EXEC_PATH: join(folder, 'dns.sh'),
          ...SECONDS,
        });
      };
      const file = join(path, 'certificates', `${domains[0].replace('*', '_')}.crt`);
      const present = () => new X509Certificate(readFileSync(file));

      await lego(domains, 'run');
      const first = present();
      assert.equal(
        first.subjectAltName,
        domains
          .toSorted()
          .map((name) => `DNS:${name}`)
          .join(', '),
      );
      const strict = ['-x509_strict', '-purpose', 'sslserver'];
      execFileSync('openssl', ['verify', ...strict, '-CAfile', join(folder, 'root.pem'), file]);
      await lego(domains, 'renew', '--days', '1000', '--no-random-sleep');
      const second = present();
      assert.notEqual(second.serialNumber, first.serialNumber);
      assert.equal(await revokedMs(second), 0);
      await lego(domains.slice(0, 1), 'revoke');
      assert.ok((await revokedMs(second)) > 0);
      assert.equal(await revokedMs(first), 0);
    });
});

/** A program that a client calls to lay its proofs out. */
function hook(name, lines) {
  writeFileSync(join(folder, name), ['#!/bin/sh', ...lines, ''].join('\n'), { mode: 0o755 });
  return join(folder, name);
}

/**
 * One test for each kind of challenge.
 *
 * @param begin makes an account; returns `get`, which returns a new chain in PEM each time, and `revoke` for the last one
 */
function describeClient(name, begin) {
  describe(name, () => {
    for (const [at, kind] of ['http-01', 'tls-alpn-01', 'dns-01'].entries())
      it(`gets, renews and revokes a certificate by ${kind}`, async (test) => {
        const directory = `${await through(cluster.nodes[at])}/roles/web/acme/directory`;
        const domain = `${kind}.${name}.example.com`;
        const home = join(folder, domain);
        mkdirSync(home);
        const { get, revoke } = await begin({ kind, directory, domain, home, test });
        const first = new X509Certificate(await get());
        const second = new X509Certificate(await get());
        const root = new X509Certificate(readFileSync(join(folder, 'root.pem')));
        for (const one of [first, second])
          assert.deepEqual([one.subjectAltName, one.verify(root.publicKey)], [`DNS:${domain}`, true]);
        assert.notEqual(second.serialNumber, first.serialNumber);
        assert.equal(await revokedMs(second), 0);
        await revoke();
        assert.ok((await revokedMs(second)) > 0);
        assert.equal(await revokedMs(first), 0);
      });
  });
}

describeClient('dehydrated', async ({ kind, directory, domain, home, test }) => {
  test.after(await showProofs(kind, HOST, home));
  const settings = { CA: directory, BASEDIR: home, WELLKNOWN: home, ALPNCERTDIR: home, CHALLENGETYPE: kind };
  const quick = { KEYSIZE: 2048, KEY_ALGO: 'prime256v1' };
  const lines = Object.entries({ ...settings, ...quick }).map(([name, value]) => `${name}="${value}"\n`);
  writeFileSync(join(home, 'config'), lines.join(''));
  const record = `[ "$1" != deploy_challenge ] || echo "$4" > "${folder}/_acme-challenge.$2"`;
  const flags = ['--config', join(home, 'config')];
  if (kind === 'dns-01') flags.push('--hook', hook('dehydrated.sh', [record]));
  const file = join(home, 'certs', domain, 'cert.pem');
  await client('dehydrated', [...flags, '--register', '--accept-terms']);
  return {
    async get() {
      await client('dehydrated', [...flags, '--cron', '--force', '--domain', domain]);
      return readFileSync(file);
    },
    revoke: () => client('dehydrated', [...flags, '--revoke', file]),
  };
});

/** uacme's own server for tls-alpn-01, which is told by a socket what to show. It passes other connections on. */
async function startUalpn(socket, test) {
  const child = spawn('ualpn', ['-n', '1', '-b', `${HOST}@443`, '-c', `${HOST}@444`, '-s', socket], {
    stdio: 'ignore',
  });
  const ended = once(child, 'exit');
  test.after(() => child.kill() && ended);
  for (let tries = 0; !existsSync(socket); tries++) {
    assert.ok(tries < 600 && child.exitCode === null, 'ualpn does not listen');
    await sleep(50);
  }
}

describeClient('uacme', async ({ kind, directory, domain, home, test }) => {
  const socket = join(home, 'ualpn.sock');
  if (kind === 'tls-alpn-01') await startUalpn(socket, test);
  else test.after(await showProofs(kind, HOST, home));
  const layOut = {
    'http-01': `echo "$5" > "${home}/$4"`,
    'dns-01': `echo "$5" > "${folder}/_acme-challenge.$3"`,
    'tls-alpn-01': `[ "$(echo "auth $3 $5" | ualpn -s "${socket}")" = OK ]`,
  };
  const lines = [`[ "$2" = ${kind} ] || exit 1`, '[ "$1" = begin ] || exit 0', layOut[kind]];
  const flags = ['--acme-url', directory, '--confdir', home, '--type', 'EC', '--yes', '--verbose'];
  const uacme = (...args) => client('uacme', [...flags, ...args]);
  const file = join(home, domain, 'cert.pem');
  await uacme('new', 'ops@example.com');
  return {
    async get() {
      await uacme('--force', '--no-ocsp', '--hook', hook('uacme.sh', lines), 'issue', domain);
      return readFileSync(file);
    },
    async revoke() {
      await uacme('newkey');
      await uacme('revoke', file);
    },
  };
});

describeClient('acme-client', async ({ kind, directory, domain, home, test }) => {
  test.after(await showProofs(kind, HOST, home));
  const newKey = () => acme.crypto.createPrivateEcdsaKey();
  const account = new acme.Client({ directoryUrl: directory, accountKey: await newKey(), backoffMin: 100 });
  async function challengeCreateFn(authorization, { token }, proof) {
    if (kind === 'http-01') return writeFileSync(join(home, token), proof);
    if (kind === 'dns-01') return writeFileSync(join(folder, `_acme-challenge.${domain}`), proof);
    const [key, certificate] = await acme.crypto.createAlpnCertificate(authorization, proof, await newKey());
    writeFileSync(join(home, `${domain}.key.pem`), key);
    writeFileSync(join(home, `${domain}.crt.pem`), certificate);
  }
  // It would look for its own proofs by the name servers of the system.
  const how = { challengePriority: [kind], skipChallengeVerification: true, challengeRemoveFn: () => undefined };
  let chain;
  return {
    async get() {
      const [, csr] = await acme.crypto.createCsr({ commonName: domain }, await newKey());
      chain = await account.auto({ ...how, csr, challengeCreateFn, termsOfServiceAgreed: true });
      return chain;
    },
    revoke: () => account.revokeCertificate(chain),
  };
});

describe('certbot', () => {
  it('gets, renews and revokes a certificate through a standby, once somebody vouches for it', async () => {
    const [standby] = await cluster.standbys();
    const place = await through(standby);
    await ask('POST', 'pki/config/acme', { eab_policy: 'always-required' });
    const flags = ['--non-interactive', '--server', `${place}/acme/directory`];
    for (const name of ['config', 'work', 'logs']) flags.push(`--${name}-dir`, join(folder, `certbot-${name}`));
    const certbot = (...args) => client('certbot', [...args, ...flags]);
    const register = ['register', '--agree-tos', '--register-unsafely-without-email'];
    await assert.rejects(certbot(...register), /external account/i);
    const { id, key } = await ask('POST', 'pki/acme/new-eab');
    await certbot(...register, '--eab-kid', id, '--eab-hmac-key', key);
    const file = join(folder, 'certbot-config/live/bot.example.com/cert.pem');
    const present = () => new X509Certificate(readFileSync(file));
    const alone = ['--standalone', '--http-01-address', HOST];
    await certbot('certonly', ...alone, '--domain', 'bot.example.com');
    const first = present();
    // Renewed by its other kind of challenge: it has no tls-alpn-01.
    const record = hook('certbot.sh', [`echo "$CERTBOT_VALIDATION" > "${folder}/_acme-challenge.$CERTBOT_DOMAIN"`]);
    const byRecord = ['--manual', '--preferred-challenges', 'dns', '--manual-auth-hook', record];
    await certbot('renew', '--force-renewal', '--no-random-sleep-on-renew', ...byRecord);
    assert.ok(names.asked.includes('_acme-challenge.bot.example.com'));
    const second = present();
    assert.notEqual(second.serialNumber, first.serialNumber);
    await certbot('revoke', '--cert-path', file, '--no-delete-after-revoke');
    assert.ok((await revokedMs(second)) > 0);
  });
});
