/** `node e2e/platforms/smoke.mjs TARBALL` installs the portable package and uses it. It needs only Node and npm. */
import assert from 'node:assert/strict';
import { execFileSync, execSync } from 'node:child_process';
import { readdirSync, rmSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Installation, freePorts, isFree, isWindows, until } from './installation.mjs';

if (!process.argv[2]) throw new Error('usage: smoke.mjs TARBALL');
const coffer = new Installation();
const hasGlibc = 'glibcVersionRuntime' in process.report.getReport().header;
const NODE_OPTIONS = '--max-old-space-size=512';

/** @returns {string} the path of a .cmd file or shell script that runs JavaScript */
function script(name, source) {
  const file = coffer.write(`${name}.cjs`, source);
  return isWindows
    ? coffer.write(`${name}.cmd`, `@node "${file}" %*\r\n`)
    : coffer.write(name, `#!/bin/sh\nexec node "${file}" "$@"\n`);
}

/** Wine's cmd.exe does not understand an escaped space in a program's path. */
const callable = (path) => (process.env.WINECONFIGDIR ? `.\\${basename(path)}` : path);

/** @returns {string} the arguments that start an agent with this configuration */
function agent(config, sinks = []) {
  const method = { type: 'token_file', config: { token_file_path: coffer.write('agent-token', 'root') } };
  coffer.write('agent.json', JSON.stringify({ auto_auth: { method: [method], sink: sinks }, ...config }));
  return 'agent -config=agent.json';
}
const TEMPLATE = '{{ with secret "secret/data/app" }}{{ .Data.data.key }}{{ end }}';

before(async () => {
  coffer.install(resolve(process.argv[2]));
  const address = `127.0.0.1:${await freePorts()}`;
  await coffer.start(`server -dev -dev-root-token-id=root -dev-listen-address=${address}`).printed(/Root Token: root/);
  coffer.env.VAULT_ADDR = `http://${address}`;
  coffer.run('kv put secret/app key=-', { input: 'välue' });
});
after(() => coffer.remove());

describe('the CLI', () => {
  it("starts from the shell, by npm's link or shim", () => {
    assert.equal(execSync(`"${coffer.bin}" kv get -field=key secret/app`, { env: coffer.env }).toString(), 'välue');
  });

  it('passes input and exit code through a restart, and logs nothing under NODE_DEBUG', () => {
    const env = { NODE_OPTIONS, NODE_DEBUG: 'http,child_process' };
    coffer.run('kv put secret/piped key=-', { input: 'piped', env });
    assert.equal(coffer.run('kv get -field=key secret/piped', { env }), 'piped');
    assert.doesNotMatch(coffer.run('kv get secret/missing', { env, status: 2 }), /HTTP \d+:|CHILD_PROCESS/);
  });

  it('verifies certificates despite NODE_TLS_REJECT_UNAUTHORIZED', async () => {
    const address = `127.0.0.1:${await freePorts()}`;
    const server = coffer.start(
      `server -dev-tls -dev-tls-cert-dir=. -dev-no-store-token -dev-listen-address=${address}`,
    );
    const [, ca] = await server.printed(/VAULT_CACERT='(.*)'/);
    const status = `status -address=https://${address}`;
    for (const env of [{}, { NODE_TLS_REJECT_UNAUTHORIZED: '0' }])
      assert.match(coffer.run(status, { env, status: 1 }), /certificate/);
    coffer.run(status, { env: { VAULT_CACERT: ca } });
    if (process.platform === 'linux') coffer.run(status, { env: { SSL_CERT_FILE: ca } });
    await server.stop();
  });

  it('asks a token helper', () => {
    const helper = script('helper', 'if (process.argv[2] === "get") process.stdout.write("from-helper")');
    const env = { VAULT_CONFIG_PATH: coffer.write('cli.hcl', `token_helper = ${JSON.stringify(helper)}`) };
    assert.equal(coffer.run('print token', { env }), 'from-helper');
  });
});

describe('a project', () => {
  before(() => {
    coffer.write('.env', '\ufeffPORT=3000\r\nGREETING="a & b"\r\n');
    coffer.write('package.json', JSON.stringify({ scripts: { dev: 'node dev.cjs', serve: 'node serve.cjs' } }));
    coffer.write('dev.cjs', 'console.log(process.env.PORT, process.env.GREETING)');
    coffer.write(
      'serve.cjs',
      `const { PORT, ROUND } = process.env;
      require('net').createServer().listen(PORT, '127.0.0.1', () => console.log('serving', ROUND));`,
    );
  });

  it('logs in, imports, runs, compares and promotes', () => {
    coffer.run('kv put secret/shop/prod PORT=80 OWN=kept');
    rmSync(join(coffer.folder, '.vault-token'));
    coffer.run('login', { input: 'root\r\n' });
    coffer.run('kv import secret/shop/dev .env');
    assert.match(coffer.run('run -path=secret/shop/dev -- npm run dev'), /^3000 a & b$/m);
    assert.match(coffer.run('kv diff secret/shop/dev secret/shop/prod'), /PORT/);
    coffer.run('kv promote -keys=PORT secret/shop/dev secret/shop/prod');
    assert.deepEqual(JSON.parse(coffer.run('kv get -format=json secret/shop/prod')).data.data, {
      PORT: '3000',
      OWN: 'kept',
    });
  });

  it('passes arguments, input, environment and exit code between caller and script', () => {
    const program = script(
      'report',
      `const own = Object.entries(process.env).filter(([name]) => /^(NODE|COFFER)_/.test(name));
      console.error(JSON.stringify([process.argv.slice(2), require('fs').readFileSync(0, 'utf8'), Object.fromEntries(own)]));
      process.exitCode = 7;`,
    );
    for (const env of [{}, { NODE_OPTIONS }]) {
      const report = coffer.run(['run', '-path=secret/app', '--', callable(program), 'a b', '-c'], {
        env,
        input: 'typed',
        status: 7,
      });
      assert.deepEqual(JSON.parse(report), [['a b', '-c'], 'typed', env]);
    }
  });

  it('restarts a server below npm when a secret changes', async () => {
    const port = await freePorts();
    coffer.run(`kv put secret/watched PORT=${port} ROUND=first`);
    const watching = coffer.start('run -path=secret/watched -watch -watch-interval=1s -- npm run serve');
    await watching.printed(/serving first/);
    coffer.run('kv patch secret/watched ROUND=second');
    await watching.printed(/serving second/);
    // No Ctrl-C can be sent on Windows.
    if (isWindows) execSync(`taskkill /pid ${watching.pid} /t /f`);
    await watching.stop();
    await until(() => isFree(port), watching.output);
  });
});

// Wine has neither. Elsewhere, SMOKE_POWERSHELL names the program.
const POWERSHELLS = isWindows && !process.env.WINECONFIGDIR ? ['powershell', 'pwsh'] : [process.env.SMOKE_POWERSHELL];
for (const shell of POWERSHELLS.filter(Boolean))
  it(`takes a value from standard input, and runs a program, in ${shell}`, () => {
    const VALUE = 'a&b "c" %PATH% ^ä $d\\';
    coffer.write('keep.cjs', 'require("fs").writeFileSync(process.argv[2], process.env.pw); process.exit(7)');
    const file = coffer.write(
      'session.ps1',
      `$env:PATH = $env:BIN + [IO.Path]::PathSeparator + $env:PATH
      $global:OutputEncoding = [Text.UTF8Encoding]::new($false)
      @{ pw = $env:VALUE } | ConvertTo-Json | coffer kv put secret/power.shell -
      if ($LASTEXITCODE) { exit 1 }
      coffer run '-path=secret/power.shell' node keep.cjs 'kept value'
      exit $LASTEXITCODE`,
    );
    const options = { cwd: coffer.folder, env: { ...coffer.env, VALUE, BIN: dirname(coffer.bin) } };
    assert.throws(() => execFileSync(shell, ['-NoProfile', '-NonInteractive', '-File', file], options), { status: 7 });
    assert.equal(coffer.read('kept value'), VALUE);
  });

describe('the dev server', () => {
  it('serves the UI and the manual', async () => {
    const page = await (await fetch(`${coffer.env.VAULT_ADDR}/ui/`)).text();
    const [asset] = /\/ui\/assets\/[^"]+\.js/.exec(page);
    assert.match((await fetch(coffer.env.VAULT_ADDR + asset)).headers.get('content-type'), /javascript/);
    const manual = await fetch(`${coffer.env.VAULT_ADDR}/ui/docs/getting-started/install.html`);
    assert.match(await manual.text(), /<h1 id="install-coffer">/);
  });

  it('hashes passwords, generates keys in threads, and writes an audit log', () => {
    coffer.run(['audit', 'enable', 'file', `file_path=${join(coffer.folder, 'logs/audit.log')}`]);
    coffer.run('auth enable userpass');
    coffer.run('write auth/userpass/users/ada password=secret');
    assert.match(
      coffer.run('login -no-store -method=userpass username=ada password=secret'),
      /token_meta_username +ada/,
    );
    coffer.run('secrets enable pki');
    assert.match(coffer.run('write pki/root/generate/internal common_name=test'), /BEGIN CERTIFICATE/);
    assert.match(coffer.read('logs/audit.log'), /auth\/userpass\/login\/ada/);
  });

  it('keeps its data in a directory across a kill', async () => {
    const port = await freePorts(2);
    const env = { VAULT_ADDR: `http://127.0.0.1:${port}` };
    for (const command of ['kv put -field=version secret/kept a=1', 'kv get -field=a secret/kept']) {
      const server = coffer.start(
        `server -dev -dev-data=kept -dev-root-token-id=root -dev-listen-address=127.0.0.1:${port}`,
      );
      await server.printed(/Root Token/);
      assert.equal(coffer.run(command, { env }), '1');
      await server.stop('SIGKILL');
      await until(() => isFree(port), server.output);
    }
  });
});

describe('the agent', () => {
  it('replaces read-only files, and runs a shell command', () => {
    const sink = { type: 'file', config: { path: 'sink', mode: 0o400 } };
    for (const round of ['first', 'second']) {
      const template = {
        contents: `${round} ${TEMPLATE}`,
        destination: 'out/rendered',
        perms: '0400',
        command: `echo ${round}>ran`,
      };
      coffer.run(agent({ exit_after_auth: true, template: [template] }, [sink]));
      assert.deepEqual(
        ['sink', 'out/rendered', 'ran'].map((name) => coffer.read(name).trim()),
        ['root', `${round} välue`, round],
      );
    }
  });

  it("runs a script with secrets and the caller's environment", () => {
    const child = script(
      'child',
      'require("fs").writeFileSync(process.argv[2], JSON.stringify(process.env)); process.exit(5)',
    );
    const config = {
      env_template: { name: 'KEY', contents: TEMPLATE },
      exec: { command: [callable(child), 'child env.json'] },
    };
    coffer.run(agent(config), { env: { NODE_OPTIONS }, status: 5 });
    const seen = Object.entries(JSON.parse(coffer.read('child env.json'))).filter(([name]) =>
      /^(KEY$|NODE_|COFFER_)/i.test(name),
    );
    assert.deepEqual(Object.fromEntries(seen), { KEY: 'välue', NODE_OPTIONS });
  });
});

it('runs a trial cluster, which warns without glibc, and saves its snapshot', async () => {
  const port = await freePorts(22);
  const trial = coffer.start(`trial-cluster -base-port=${port}`);
  const [, VAULT_ADDR, VAULT_TOKEN] = await trial.printed(/VAULT_ADDR='?([^\s']+).*VAULT_TOKEN='?([^\s']+)/);
  coffer.run('operator raft snapshot save raft.snap', { env: { VAULT_ADDR, VAULT_TOKEN } });
  assert.match(coffer.run('operator raft snapshot inspect raft.snap'), /Index +\d+/);
  assert.equal(coffer.read('coffer-data/node-1.log').includes('freed memory is not cleared'), !hasGlibc);
  await trial.stop();
  for (const offset of [0, 10, 20])
    await until(
      () => isFree(port + offset),
      () => 'a node outlived the command',
    );
});

if (isWindows)
  it('names what Windows lacks, and knows its null device', () => {
    assert.match(coffer.run('audit enable syslog', { status: 2 }), /needs Linux/);
    const proxy = agent(
      { api_proxy: {}, cache: {}, listener: [{ unix: { address: 'agent.sock', tls_disable: true } }] },
      [{ type: 'file', config: { path: 'sink' } }],
    );
    assert.match(coffer.run(proxy, { status: 1 }), /Unix sockets are not supported on Windows/);
    coffer.run(agent({ exit_after_auth: true }, [{ type: 'file', config: { path: 'NUL' } }]));
    assert.ok(!readdirSync(coffer.folder).includes('NUL'));
  });
