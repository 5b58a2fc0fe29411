/**
 * Archives for other machines: each compiled file is of their platform, and that for arm64 serves under an emulator. Their Node comes from
 * the registry, and the emulator from Debian: see `qemu` in tools/test/requirements.mjs.
 *
 *   COFFER_PLATFORMS=linux-arm64 node --test e2e/operations/other-platforms.test.mjs     # COFFER_PLATFORMS_NODE is `--node` of release.mjs
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { ServerProcess, call } from '../harness/cluster.mjs';
import { Hopeless, eventually, freePort, node, root } from '../harness/program.mjs';

const platforms = process.env.COFFER_PLATFORMS?.split(',') ?? [];
const { COFFER_PLATFORMS_NODE: otherNode } = process.env;

/** What `file` says of their programs and libraries. One of macOS may be for both processors. */
const KINDS = {
  'linux-x64': /^ELF 64-bit .*x86-64/,
  'linux-arm64': /^ELF 64-bit .*aarch64/,
  'darwin-x64': /^Mach-O .*x86_64/,
  'darwin-arm64': /^Mach-O .*arm64/,
};
const COMPILED = /^(ELF|Mach-O|PE32)/;
const PARTS = ['node/bin/node', 'bcrypt/', 'classic-level/', '@koromix/koffi-'];

/** A start under the emulator takes minutes on a busy machine. */
const EMULATED_MS = 600_000;

/** Stands for systemd: prints what it is told. */
const SUPERVISOR = `import socket, sys
own = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
own.bind(sys.argv[1])
while True: print(own.recv(4096).decode(), flush=True)`;

describe('archives for other platforms', { skip: platforms.length === 0 && 'the long form alone' }, () => {
  let folder;
  const folderOf = (platform) => join(folder, globSync(`coffer-*-${platform}`, { cwd: folder })[0]);

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-platforms-'));
    const options = [`--out=${folder}`, '--level=1', '--node-from=npm', `--platform=${platforms.join(',')}`];
    if (otherNode) options.push(`--node=${otherNode}`);
    execFileSync(node, [join(root, 'tools/release/release.mjs'), ...options]);
    for (const archive of globSync('*.tar.gz', { cwd: folder }))
      execFileSync('tar', ['-xzf', archive], { cwd: folder });
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  for (const platform of platforms)
    it(`have all compiled parts for ${platform}, and none for another`, () => {
      // Texts are most of the files, and take `file` longest.
      const args = ['.', '-type', 'f', '-exec', 'file', '--no-pad', '--exclude=ascii', '{}', '+'];
      const compiled = execFileSync('find', args, { cwd: folderOf(platform), encoding: 'utf8', maxBuffer: 2 ** 28 })
        .split('\n')
        .map((line) => /^(.*?): (.*)$/.exec(line)?.slice(1) ?? [])
        .filter(([, kind = '']) => COMPILED.test(kind));
      for (const [path, kind] of compiled) assert.match(kind, KINDS[platform], `${path}: ${kind}`);
      for (const part of PARTS)
        assert.ok(
          compiled.some(([path]) => path.startsWith(`./node_modules/${part}`)),
          `${part} is missing`,
        );
    });

  it('serve on arm64, with each compiled part', { skip: !platforms.includes('linux-arm64') }, async (test) => {
    const program = join(folderOf('linux-arm64'), 'node_modules/node/bin/node');
    renameSync(program, `${program}.arm64`);
    const emulated = `exec qemu-aarch64-static -L /usr/aarch64-linux-gnu '${program}.arm64' "$@"`;
    writeFileSync(program, `#!/bin/sh\n${emulated}\n`, { mode: 0o755 });
    const socket = join(folder, 'notify');
    const supervisor = new ServerProcess(['python3', '-c', SUPERVISOR, socket], join(folder, 'told'));
    test.after(() => supervisor.end());
    await eventually('the supervisor listens', async () => existsSync(socket));

    const [url, clusterUrl] = [`http://127.0.0.1:${await freePort()}`, `https://127.0.0.1:${await freePort()}`];
    mkdirSync(join(folder, 'data'));
    writeFileSync(
      join(folder, 'node.hcl'),
      `storage "raft" { path = "${join(folder, 'data')}" }
       listener "tcp" { address = "${new URL(url).host}" cluster_address = "${new URL(clusterUrl).host}" tls_disable = true }
       api_addr = "${url}"
       cluster_addr = "${clusterUrl}"`,
    );
    const command = [join(folderOf('linux-arm64'), 'coffer'), 'server', `-config=${join(folder, 'node.hcl')}`];
    const server = new ServerProcess(command, join(folder, 'log'), { NOTIFY_SOCKET: socket });
    test.after(() => server.end('SIGKILL'));
    const answers = (status) =>
      eventually(
        `sys/health answers ${status}`,
        async () => {
          if (!server.alive) throw new Hopeless(`it ended: ${server.log}`);
          return (await call(url, 'GET', 'sys/health')).status === status;
        },
        EMULATED_MS,
        1000,
      );
    let token;
    async function ask(method, path, body, status = 200) {
      const answer = await call(url, method, path, { token, body, timeoutMs: EMULATED_MS });
      assert.equal(answer.status, status, `${path}: ${JSON.stringify(answer.body)}\n${server.log}`);
      return answer.body;
    }
    await answers(501);
    const made = await ask('PUT', 'sys/init', { secret_shares: 1, secret_threshold: 1 });
    token = made.root_token;
    await ask('PUT', 'sys/unseal', { key: made.keys[0] });
    await answers(200);
    await ask('POST', 'sys/mounts/kv', { type: 'kv' }, 204);
    await ask('PUT', 'kv/app', { key: 'kept' }, 204);
    assert.equal((await ask('GET', 'kv/app')).data.key, 'kept');
    await ask('POST', 'sys/auth/userpass', { type: 'userpass' }, 204);
    await ask('POST', 'auth/userpass/users/ann', { password: 'right' }, 204);
    await ask('POST', 'auth/userpass/login/ann', { password: 'right' });
    await ask('POST', 'auth/userpass/login/ann', { password: 'wrong' }, 400);
    // It calls Node's OpenSSL itself.
    await ask('POST', 'sys/mounts/transit', { type: 'transit' }, 204);
    const [{ ciphertext }] = (await ask('POST', 'transit/encrypt/k', { batch_input: [{ plaintext: 'a2VwdA==' }] })).data
      .batch_results;
    assert.equal((await ask('POST', 'transit/decrypt/k', { ciphertext })).data.plaintext, 'a2VwdA==');
    await eventually('the supervisor is told', async () => supervisor.log.includes('READY=1'));

    const loaded = readFileSync(`/proc/${server.pid}/maps`, 'utf8');
    for (const part of PARTS) assert.ok(loaded.includes(`/node_modules/${part}`), `${part} was not loaded`);
    test.diagnostic(`it took ${server.processorMs / 1000} s of a processor`);
    assert.equal(await server.end(), 0, server.log);
  });
});
