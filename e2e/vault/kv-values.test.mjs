/** `kv import`, `export`, `diff` and `promote`: the same cases against Coffer and Vault. */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';
import { environment, skipWithout, startVault, vault } from './programs.mjs';

const HIDDEN = 'hunter2';
let server;

const api = (...args) => must(server, ...args);
const put = (name, data) => api('POST', `secret/data/${name}`, { data });
const inFolder = (name) => join(server.folder, name);
const optionsWith = (env) => ({
  cwd: server.folder,
  env: environment({ HOME: server.folder, VAULT_ADDR: server.url, VAULT_TOKEN: server.token, ...env }),
});

async function assertStored(path, version, values) {
  const { data, metadata } = (await api('GET', path)).data;
  assert.deepEqual([metadata.version, data], [version, values]);
}

/** Runs a command, and checks its exit code and that it shows no value unasked. */
async function kv(line, { code = 0, input, says = /^/, ...env } = {}) {
  const { error, stdout, stderr } = await new Promise((resolve) => {
    execFile(coffer, ['kv', ...line.split(' ')], optionsWith(env), (error, stdout, stderr) =>
      resolve({ error, stdout, stderr }),
    ).stdin.end(input);
  });
  assert.equal(error ? error.code : 0, code, `${line}: ${stdout}${stderr}`);
  assert.match(stdout + stderr, says);
  const isAsked = code === 0 && /^export|-show-values/.test(line);
  assert.ok(!(isAsked ? stderr : stdout + stderr).includes(HIDDEN), line);
  if (code !== 0) assert.doesNotMatch(stdout, /Success|"written"/);
  return stdout;
}

async function tokenWith(name, policy) {
  await api('PUT', `sys/policies/acl/${name}`, { policy });
  await api('POST', `auth/token/roles/${name}`, { allowed_entity_aliases: [name] });
  return (await api('POST', `auth/token/create/${name}`, { entity_alias: name, policies: [name] })).auth.client_token;
}

async function mount(path, version, namespace = '') {
  await api('POST', `${namespace}sys/mounts/${path}`, { type: 'kv', options: { version } });
  await eventually(
    'the mount',
    async () => (await call(server.url, 'GET', `${namespace}${path}/data/a`, server)).status === 404,
  );
}

/** A proxy to the server that calls `onWrite` first, which may answer instead. */
async function proxyWith(t, onWrite) {
  const proxy = createServer(async (incoming, response) => {
    const { method, headers, url } = incoming;
    if (method === 'PUT') await onWrite(response);
    if (!response.writableEnded)
      incoming.pipe(
        request(server.url + url, { method, headers }, (answer) =>
          answer.pipe(response.writeHead(answer.statusCode, answer.headers)),
        ),
      );
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close());
  return `http://127.0.0.1:${proxy.address().port}`;
}

function importCases() {
  it('merges a file once, and removes keys only with -replace', async () => {
    await put('merge', { OLD: HIDDEN, A: 'a' });
    writeFileSync(inFolder('.env'), `\ufeff# shop\r\nexport A=${HIDDEN}\r\nB="1\r\n2"\r\n`, 'utf16le');
    await kv('import -dry-run -replace secret/merge .env', {
      says: /A +changed\nB +added\nOLD +removed\n\nDry run.*version 1/,
    });
    await kv('import secret/merge .env', { says: /Success.*version 2/ });
    await kv('import -mount=secret merge -', { input: readFileSync(inFolder('.env')), says: /No changes/ });
    await assertStored('secret/data/merge', 2, { OLD: HIDDEN, A: HIDDEN, B: '1\n2' });
    await kv('import -replace -format=json secret/merge -', { input: 'B: 2', says: /"written": true/ });
    await assertStored('secret/data/merge', 3, { B: 2 });
  });

  it('keeps types and nested values', async () => {
    const input = '{"z":{"b":null,"a":[true,1.5]},"n":null,"__proto__":"a"}';
    await kv('import secret/types -', { input });
    await kv('import secret/types -', { input, says: /No changes/ });
    await kv('promote -all secret/types secret/types2');
    assert.deepEqual(JSON.parse(await kv('export -format=json secret/types2')), JSON.parse(input));
  });

  it('names bad input', async () => {
    await kv('import secret/bad -', { input: `A=${HIDDEN}\0`, code: 1, says: /it has NUL bytes/ });
    await kv('import secret/bad -', { input: `{"A":${HIDDEN}}`, code: 1, says: /not valid JSON at line 1/ });
    await kv('import secret/bad -', { input: '{"A":"\\ud800"}', code: 1, says: /"A" has invalid Unicode/ });
    await kv('import -dry-run secret/bad -', { input: `A=${HIDDEN.repeat(20_000)}`, says: /"A".*128 KiB/ });
    await kv('import secret/bad absent', { code: 1, says: /absent: ENOENT/ });
    await kv('promote secret/dev secret/bad', { code: 1, says: /-keys/ });
    await kv('promote -keys=A,toString secret/dev secret/bad', { code: 1, says: /does not have "toString"/ });
    await kv('promote -all -wrap-ttl=1m secret/dev secret/bad', { code: 1, says: /cannot wrap/ });
    await kv('export -target=json secret/bad', { code: 2, says: /No value found/ });
  });

  it('works in KV version 1', async () => {
    await mount('one', '1');
    await kv('import one/app -', { input: '{"data":12345678901234567891}' });
    await kv('promote -keys=PORT secret/dev one/app');
    await kv('promote -all -cas=0 secret/dev one/app', { code: 1, says: /not supported on KV Version 1/ });
    await kv('export -target=docker -keys=PORT,data one/app', { says: /^PORT=80\ndata=12345678901234567891\n/ });
  });
}

function promoteCases() {
  it('compares and promotes with access to the data paths alone', async () => {
    const VAULT_TOKEN = await tokenWith(
      'narrow',
      'path "secret/data/dev" { capabilities = ["read"] }\npath "secret/data/prod" { capabilities = ["read", "update"] }',
    );
    await kv('diff secret/dev secret/prod', { VAULT_TOKEN, says: /secret\/prod does not exist/ });
    await put('prod', { PORT: '443', '\u001b\n': HIDDEN });
    const says = /"\\u001b\\n" +only in secret\/prod\nA +only in secret\/dev\nPORT +different/;
    await kv('diff secret/dev secret/prod', { VAULT_TOKEN, says });
    await kv('diff -format=json -mount=secret dev prod', { VAULT_TOKEN, says: /"differences": 3/ });
    await kv('diff -show-values secret/dev secret/prod', { VAULT_TOKEN, says: /"80" +"443"/ });
    for (const says of [/Success/, /No changes/])
      await kv('promote -keys=PORT secret/dev secret/prod', { VAULT_TOKEN, says });
    await assertStored('secret/data/prod', 2, { PORT: '80', '\u001b\n': HIDDEN });
    await kv('export -target=docker -version=1 -keys=PORT secret/prod', { VAULT_TOKEN, says: /^PORT=443\n$/ });
  });

  it('writes to a missing, deleted or destroyed secret with cas_required', async () => {
    await api('POST', 'secret/metadata/strict', { cas_required: true });
    await kv('promote -all secret/dev secret/strict');
    await api('DELETE', 'secret/data/strict');
    await kv('promote -all secret/strict secret/dev', { code: 2, says: /version 1 is deleted/ });
    await kv('promote -all secret/dev secret/strict', { says: /not carried over/ });
    await api('POST', 'secret/destroy/strict', { versions: [2] });
    await kv('import secret/strict -', { input: 'B=b' });
    await assertStored('secret/data/strict', 3, { B: 'b' });
  });

  it('does not take a denied read for an empty secret', async () => {
    await mount('blind', '1');
    await api('POST', 'blind/app', { A: HIDDEN });
    const VAULT_TOKEN = await tokenWith(
      'blind',
      'path "blind/app" { capabilities = ["update"] }\npath "secret/data/dev" { capabilities = ["read"] }',
    );
    for (const command of ['diff', 'promote -keys=PORT'])
      await kv(`${command} secret/dev blind/app`, { VAULT_TOKEN, code: 2, says: /blind\/app.*permission denied/s });
    assert.deepEqual((await api('GET', 'blind/app')).data, { A: HIDDEN });
  });

  it('loses no concurrent write', async (t) => {
    const VAULT_ADDR = await proxyWith(t, () => put('race', { THEIRS: 'a' }));
    for (const version of [1, 2]) {
      await kv('promote -all secret/dev secret/race', { VAULT_ADDR, code: 2, says: /check-and-set/ });
      await assertStored('secret/data/race', version, { THEIRS: 'a' });
    }
    await kv('promote -all -cas=1 secret/dev secret/race', { code: 2, says: /is at version 2/ });
  });

  it("does not take a proxy's page for a write", async (t) => {
    const VAULT_ADDR = await proxyWith(t, (response) => response.end('<p>Sign in'));
    await kv('promote -all secret/dev secret/page', { VAULT_ADDR, code: 2, says: /is not a JSON object/ });
  });
}

function exportCases() {
  it('writes a private file, or leaves it as it is', async () => {
    await put('lines', { A: `${HIDDEN}\nb`, B: 'b' });
    writeFileSync(inFolder('out'), 'a longer, older file', { mode: 0o644 });
    await kv('export secret/lines', { code: 1, says: /-target must name/ });
    await kv('export -target=node -keys=B -output=out secret/lines', { code: 1, says: /-force/ });
    await kv('export -target=node -keys=B -force -output=out secret/lines', { says: /^$/ });
    await kv('export -target=docker -output=out secret/lines', { code: 1, says: /"A": .*line break/ });
    assert.deepEqual(
      [readFileSync(inFolder('out'), 'utf8'), statSync(inFolder('out')).mode & 0o777],
      ["B='b'\n", 0o600],
    );
  });

  it('masks values for GitHub Actions, and appends them to GITHUB_ENV', async () => {
    await put('job', { A: 'EOF\n::error::a' });
    const GITHUB_ENV = inFolder('github');
    writeFileSync(GITHUB_ENV, 'OLD=1');
    const line = 'export -target=github-actions secret/job';
    await kv(line, { GITHUB_ENV: '', code: 1, says: /GITHUB_ENV is not set/ });
    const redirected = spawnSync('sh', ['-c', `"$0" kv ${line} >> github`, coffer], optionsWith({ GITHUB_ENV }));
    assert.match(String(redirected.stderr), /Do not redirect/);
    assert.equal(await kv(line, { GITHUB_ENV }), '\n::add-mask::EOF\n::add-mask::::error::a\n');
    assert.equal(readFileSync(GITHUB_ENV, 'utf8'), 'OLD=1\nA<<EOF_\nEOF\n::error::a\nEOF_\n');
  });
}

function environmentCases() {
  it('compares, promotes, exports and runs an environment that is a folder, in both KV versions', async () => {
    await mount('folders', '1');
    await put('lab/api', { URL: '${HOST}/api' });
    await put('lab/db/main', { HOST: HIDDEN, PORT: 5432 });
    await kv('diff secret/lab folders/lab', { says: /api +URL +only in secret\/lab\ndb\/main +HOST/ });
    await kv('promote -all secret/lab folders/lab', { says: /^URL in folders\/lab\/api refers to \$\{HOST\}\.$/m });
    await kv('diff -resolve-references secret/lab folders/lab', { says: /differ: 0 of 3\n$/ });
    const exported = JSON.parse(await kv('export -target=json -resolve-references folders/lab'));
    assert.deepEqual(exported, { URL: `${HIDDEN}/api`, HOST: HIDDEN, PORT: '5432' });
    const run = ['run', '-resolve-references', '-path=folders/lab', 'printenv', ...Object.keys(exported)];
    assert.deepEqual(
      String(spawnSync(coffer, run, optionsWith()).stdout)
        .trim()
        .split('\n'),
      Object.values(exported),
    );
  });

  it("warns when an import hides a folder's secrets", async () => {
    await put('hidden/api', { A: 'a' });
    await kv('import secret/hidden -', { input: 'B=b', says: /both a secret and a folder/ });
  });

  it('changes an environment that it may not read', async () => {
    const rules = `path "secret/data/dev" { capabilities = ["read"] }
      path "secret/data/unread" { capabilities = ["create", "patch"] }\n`;
    const VAULT_TOKEN = await tokenWith('keys', `${rules}path "secret/subkeys/*" { capabilities = ["read"] }`);
    await kv('promote -all secret/dev secret/unread', { VAULT_TOKEN });
    await kv('diff -format=json secret/dev secret/unread', { VAULT_TOKEN, says: /"differences": 2.*"unknown": 2/s });
    await kv('import secret/unread -', { VAULT_TOKEN, input: '{"A":null}', code: 2, says: /A patch cannot copy/ });
    await kv('import -replace secret/unread -', {
      VAULT_TOKEN,
      input: 'A=a',
      says: /old value unknown\nPORT +removed/,
    });
    await assertStored('secret/data/unread', 2, { A: 'a' });
    const promote = 'promote -keys=PORT secret/dev secret/unread';
    await kv(promote, { VAULT_TOKEN: await tokenWith('patcher', rules), says: /no check-and-set/ });
    const reader = await tokenWith('reader', rules.replace('"create"', '"read"'));
    await kv('import secret/unread -', { VAULT_TOKEN: reader, input: 'B=b' });
    await assertStored('secret/data/unread', 4, { A: 'a', B: 'b', PORT: '80' });
  });
}

const NUMBERS = '{"big":12345678901234567891,"price":1.10}';

function useLimitCase() {
  it("spends a token's uses only on the reads and writes", async () => {
    await put('counted', { URL: '${secret/dev#PORT}' });
    const COFFER_PROJECT = inFolder('project.json');
    writeFileSync(COFFER_PROJECT, JSON.stringify({ address: server.url }));
    for (const [line, uses] of [
      ['diff secret/counted secret/counted-2', 2],
      ['promote -all secret/counted secret/counted-2', 3],
      ['diff secret/counted secret/counted-2', 2],
      ['import secret/counted-3 -', 2],
      ['patch -reason=Test secret/counted A=a', 1],
      ['export -target=json secret/counted', 1],
    ]) {
      const token = (await api('POST', 'auth/token/create', { num_uses: 10 })).auth.client_token;
      await kv(line, { VAULT_TOKEN: token, COFFER_PROJECT, input: 'A=a' });
      assert.equal((await api('POST', 'auth/token/lookup', { token })).data.num_uses, 10 - uses, line);
    }
  });
}

/** Vault's free edition has neither namespaces nor control groups. */
function cofferCases() {
  useLimitCase();

  it('loses no concurrent write in KV version 1', async (t) => {
    for (const THEIRS of ['created', 'changed']) {
      const VAULT_ADDR = await proxyWith(t, () => api('POST', 'one/race', { THEIRS }));
      await kv('promote -all secret/dev one/race', { VAULT_ADDR, code: 2, says: /has changed since it was read/ });
      assert.deepEqual((await api('GET', 'one/race')).data, { THEIRS });
    }
  });

  it('keeps the digits of numbers, in a namespace', async () => {
    await api('POST', 'sys/namespaces/team');
    await mount('apps/kv', '2', 'team/');
    await kv('import -namespace=team apps/kv/a -', { input: NUMBERS, says: /Success.*\n$/ });
    await kv('promote -all -mount=apps/kv a b', { VAULT_NAMESPACE: 'team' });
    await kv('import team/apps/kv/b -', { input: NUMBERS, says: /No changes/ });
    assert.equal((await kv('export -ns=team -target=json apps/kv/b')).replaceAll(/\s/g, ''), NUMBERS);
    await kv('import -dry-run -ns=absent apps/kv/a -', { input: 'A=a', code: 2, says: /namespace/ });
  });

  it('does not report a request that awaits approval as done', async () => {
    const holding = (capability) =>
      tokenWith(
        `held-${capability}`,
        `path "secret/data/held" {
          capabilities = ["read", "update"]
          control_group = { factor "leads" {
            controlled_capabilities = ["${capability}"]
            identity { group_names = ["leads"] }
          } }
        }`,
      );
    await put('held', { OLD: HIDDEN });
    const held = { input: 'A=a', code: 2, says: /needs approval/ };
    await kv('import secret/held -', { ...held, VAULT_TOKEN: await holding('read') });
    const token = await holding('update');
    const { wrap_info } = JSON.parse(await kv('import -format=json secret/held -', { ...held, VAULT_TOKEN: token }));
    await assertStored('secret/data/held', 1, { OLD: HIDDEN });

    const lead = { token: await tokenWith('lead', 'path "sys/control-group/*" { capabilities = ["update"] }') };
    const { data } = await api('POST', 'auth/token/lookup', lead);
    await api('POST', 'identity/group', { name: 'leads', member_entity_ids: [data.entity_id] });
    await api('POST', 'sys/control-group/authorize', { accessor: wrap_info.accessor }, lead);
    await api('POST', 'sys/wrapping/unwrap', { token: wrap_info.token }, { token });
    await assertStored('secret/data/held', 2, { OLD: HIDDEN, A: 'a' });
  });
}

function vaultCases() {
  it('warns that KV version 1 can lose a concurrent write', () =>
    kv('promote -all secret/dev one/race', { says: /no check-and-set/ }));

  it('warns of the numbers that Vault rounds', async () => {
    await kv('import secret/numbers -', {
      input: NUMBERS,
      says: /"big": the server changed.*"price": the server changed/s,
    });
  });
}

for (const [name, start, skip, ownCases] of [
  ['Coffer', startDevServer, false, cofferCases],
  ['Vault', startVault, skipWithout(vault), vaultCases],
])
  describe(name, { skip }, () => {
    before(async () => {
      server = await start();
      await eventually('the first write', () => put('dev', { A: HIDDEN, PORT: '80' }));
    });
    after(() => server?.stop());
    importCases();
    promoteCases();
    exportCases();
    environmentCases();
    ownCases();
  });
