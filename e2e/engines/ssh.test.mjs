/**
 * Certificates and passwords of the ssh engine, judged by OpenSSH: a real sshd lets users in or not, and a real ssh knows the host. The
 * command `coffer ssh` logs in by both.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { SoftHsm } from '../../libs/testing/dist/clouds/index.js';
import { cleanEnvironment, must, startDevServer } from '../harness/cluster.mjs';
import { coffer, eventually, freePort, pause } from '../harness/program.mjs';

const user = userInfo().username;
const folder = mkdtempSync(join(tmpdir(), 'coffer-ssh-'));
const at = (name) => join(folder, name);
const hsm = new SoftHsm();
const daemons = [];
let server;
let port;

/** Starts an sshd that knows itself by the engine's certificate. @param program its name is that of its rules for PAM. @returns its port */
async function startSshd(program, settings) {
  const own = await freePort();
  const all = {
    Port: own,
    ListenAddress: '127.0.0.1',
    HostKey: at('host'),
    HostCertificate: at('host-cert.pub'),
    AuthorizedKeysFile: 'none',
    PasswordAuthentication: 'no',
    StrictModes: 'no',
    PidFile: 'none',
    ...settings,
  };
  const lines = Object.entries(all).map(([name, value]) => `${name} ${value}\n`);
  writeFileSync(at(`${own}.conf`), lines.join(''));
  daemons.push(spawn(program, ['-D', '-f', at(`${own}.conf`), '-E', at('sshd.log')]));
  await eventually('sshd listens', () => {
    const socket = connect(own, '127.0.0.1');
    return new Promise((resolve, reject) => socket.on('connect', () => resolve(true)).on('error', reject)).finally(() =>
      socket.destroy(),
    );
  });
  return own;
}

const write = (...args) =>
  execFileSync(coffer, ['write', ...args], {
    encoding: 'utf8',
    env: { ...cleanEnvironment(), VAULT_ADDR: server.url, VAULT_TOKEN: 'root' },
  });

/** A login with a certificate for the user's key. @returns what ssh and the host say */
function login(certificate) {
  writeFileSync(at('user-cert.pub'), certificate);
  const options = [
    `CertificateFile=${at('user-cert.pub')}`,
    `UserKnownHostsFile=${at('known_hosts')}`,
    'GlobalKnownHostsFile=/dev/null',
    'StrictHostKeyChecking=yes',
    'IdentitiesOnly=yes',
    'BatchMode=yes',
  ].flatMap((option) => ['-o', option]);
  const args = [
    '-F',
    '/dev/null',
    '-i',
    at('user'),
    '-p',
    String(port),
    ...options,
    `${user}@127.0.0.1`,
    'echo inside',
  ];
  const { status, stdout, stderr } = spawnSync('ssh', args, { encoding: 'utf8', timeout: 30_000 });
  return { status, stdout, stderr };
}

const sign = (...args) => write('-field=signed_key', 'ssh/sign/users', `public_key=@${at('user.pub')}`, ...args);

before(async () => {
  writeFileSync(at('hsm.hcl'), hsm.kmsLibrary);
  server = await startDevServer({ flags: [`-config=${at('hsm.hcl')}`], env: { SOFTHSM2_CONF: hsm.settings } });
  execFileSync(coffer, ['secrets', 'enable', 'ssh'], {
    env: { ...cleanEnvironment(), VAULT_ADDR: server.url, VAULT_TOKEN: 'root' },
  });
  write('ssh/config/ca', 'key_type=ed25519');
  write('ssh/roles/users', 'key_type=ca', 'allow_user_certificates=true', 'allowed_users=*', `default_user=${user}`);
  write('ssh/roles/hosts', 'key_type=ca', 'allow_host_certificates=true', 'allowed_domains=*');
  for (const name of ['user', 'host']) execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', at(name)]);
  const authority = await (await fetch(`${server.url}/v1/ssh/public_key`)).text();
  writeFileSync(at('ca.pub'), authority);
  writeFileSync(at('known_hosts'), `@cert-authority * ${authority}`);
  const names = 'valid_principals=127.0.0.1';
  const host = write('-field=signed_key', 'ssh/sign/hosts', 'cert_type=host', names, `public_key=@${at('host.pub')}`);
  writeFileSync(at('host-cert.pub'), host);
  // Where it gives its rights up; made by the service otherwise.
  if (user === 'root') mkdirSync('/run/sshd', { recursive: true });
  port = await startSshd('/usr/sbin/sshd', {
    TrustedUserCAKeys: at('ca.pub'),
    PermitRootLogin: 'prohibit-password',
    UsePAM: 'no',
  });
});

after(async () => {
  for (const daemon of daemons) daemon.kill();
  await server?.stop();
  hsm.remove();
  rmSync(folder, { recursive: true, force: true });
});

/** `coffer ssh`, of a user with an own home. */
function cofferSsh(...args) {
  const env = { ...cleanEnvironment(), HOME: folder, VAULT_ADDR: server.url, VAULT_TOKEN: 'root' };
  return spawnSync(coffer, ['ssh', ...args], { encoding: 'utf8', env, timeout: 60_000, input: '' });
}

const leftovers = () => readdirSync(tmpdir()).filter((name) => name.startsWith('coffer-ssh-session-'));

describe('coffer ssh', () => {
  it('has the key signed, logs in with that, and ends as the command on the host', () => {
    write('ssh/roles/any', 'key_type=ca', 'allow_user_certificates=true', 'allowed_users=*', 'allowed_extensions=*');
    const before = leftovers();
    const flags = ['-mode=ca', '-role=any', `-private-key-path=${at('user')}`, '-host-key-mount-point=ssh'];
    const { status, stdout, stderr } = cofferSsh(
      ...flags,
      `${user}@127.0.0.1`,
      '-p',
      String(port),
      'echo inside; exit 3',
    );
    assert.equal(stdout, 'inside\n', `${stderr}\n${readFileSync(at('sshd.log'), 'utf8')}`);
    assert.equal(status, 3);
    assert.deepEqual(leftovers(), before);
    writeFileSync(at('config'), `Host inner\n  HostName 127.0.0.1\n  Port ${port}\n`);
    // A name that ssh alone knows.
    const { stdout: again, stderr: why } = cofferSsh(...flags, 'inner', '-F', at('config'), 'echo again');
    assert.equal(again, 'again\n', why);
  });

  const rules = '/etc/pam.d/coffer-test-sshd';

  it(
    'logs in with a password that is good for once',
    { skip: user !== 'root' && 'rules for PAM need root' },
    async () => {
      write('ssh/roles/once', 'key_type=otp', `default_user=${user}`, 'cidr_list=127.0.0.0/8');
      // What vault-ssh-helper does on a host. The password ends with a zero byte.
      const verify = `#!/bin/sh\nexport VAULT_ADDR=${server.url}\notp=$(tr -d '\\000')\ntest "$(${coffer} write -field=username ssh/verify otp="$otp")" = "$PAM_USER"\n`;
      writeFileSync(at('verify'), verify, { mode: 0o755 });
      writeFileSync(
        rules,
        `auth requisite pam_exec.so quiet expose_authtok ${at('verify')}\nauth required pam_permit.so\naccount required pam_permit.so\nsession required pam_permit.so\n`,
      );
      try {
        symlinkSync('/usr/sbin/sshd', at('coffer-test-sshd'));
        const other = await startSshd(at('coffer-test-sshd'), {
          UsePAM: 'yes',
          KbdInteractiveAuthentication: 'yes',
          PermitRootLogin: 'yes',
        });
        const flags = ['-mode=otp', '-role=once', '-strict-host-key-checking=no', '-user-known-hosts-file=/dev/null'];
        const { status, stdout, stderr } = cofferSsh(...flags, '127.0.0.1', '-p', String(other), 'echo inside');
        assert.equal(stdout, 'inside\n', `${stderr}\n${readFileSync(at('sshd.log'), 'utf8')}`);
        assert.equal(status, 0);
      } finally {
        rmSync(rules, { force: true });
      }
    },
  );
});

describe('a host that trusts the ssh engine', () => {
  it('lets a user in with a certificate, and is known by its own', () => {
    const { status, stdout, stderr } = login(sign());
    assert.equal(stdout, 'inside\n', `${stderr}\n${readFileSync(at('sshd.log'), 'utf8')}`);
    assert.equal(status, 0);
  });

  it('refuses a certificate for another user', () => {
    assert.match(login(sign('valid_principals=somebody')).stderr, /Permission denied/);
  });

  it("runs the role's command, whatever options the request adds, unless the role lets it be overridden", async () => {
    const role = {
      key_type: 'ca',
      allow_user_certificates: true,
      allowed_users: user,
      default_user: user,
      default_critical_options: { 'force-command': 'echo forced' },
    };
    const public_key = readFileSync(at('user.pub'), 'utf8');
    const loginWith = async (critical_options) =>
      login((await must(server, 'POST', 'ssh/sign/forced', { public_key, critical_options })).data.signed_key);
    await must(server, 'POST', 'ssh/roles/forced', role);
    assert.equal((await loginWith({ 'source-address': '127.0.0.1/32' })).stdout, 'forced\n');
    assert.match((await loginWith({ 'source-address': '10.0.0.0/8' })).stderr, /Permission denied/);
    await assert.rejects(loginWith({ 'force-command': 'echo mine' }), /allowed_critical_options/);
    await must(server, 'POST', 'ssh/roles/forced', { ...role, allowed_critical_options: 'force-command' });
    assert.equal((await loginWith({ 'force-command': 'echo mine' })).stdout, 'mine\n');
  });

  it('refuses one whose time is over', async () => {
    const certificate = sign('ttl=1s');
    await pause(2500);
    assert.match(login(certificate).stderr, /Permission denied/);
  });

  it('refuses one that another issuer has signed', () => {
    write('ssh/issuers/import/other', 'key_type=ed25519');
    write('ssh/roles/users', 'key_type=ca', 'allow_user_certificates=true', 'allowed_users=*', 'issuer_ref=other');
    assert.match(login(sign(`valid_principals=${user}`)).stderr, /Permission denied/);
  });
});

describe('a CA key in SoftHSM', () => {
  for (const type of ['rsa', 'ec'])
    it(`signs a certificate that sshd accepts: ${type}`, async () => {
      const post = async (path, body) => (await must(server, 'POST', path, body))?.data;
      const name = `hsm-${type}`;
      await post(`sys/managed-keys/pkcs11/${name}`, hsm.managedKey(name, type));
      await post(`sys/mounts/${name}`, { type: 'ssh', config: { allowed_managed_keys: [name] } });
      const ca = await post(`${name}/config/ca`, { managed_key_name: name });
      assert.equal(ca.managed_key_name, name);
      await post(`${name}/roles/users`, { key_type: 'ca', allow_user_certificates: true, allowed_users: user });
      const public_key = readFileSync(at('user.pub'), 'utf8');
      const { signed_key: certificate } = await post(`${name}/sign/users`, { public_key, valid_principals: user });
      writeFileSync(at('ca.pub'), `\n${ca.public_key}`, { flag: 'a' });
      assert.equal(login(certificate).stdout, 'inside\n', readFileSync(at('sshd.log'), 'utf8'));
    });
});
