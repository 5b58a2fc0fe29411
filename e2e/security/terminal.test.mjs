/** What a server, or who may write to it, can do to the terminal and the shell of an operator. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, beforeEach, describe, it } from 'node:test';
import { cleanEnvironment } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';

/** A server of the attacker's, or one with his secrets: keeps what it is sent, and answers what it is told to. */
class Recorder {
  requests = [];
  answer = { status: 200, body: {} };
  #server = createServer(async (request, response) => {
    const chunks = [];
    for await (const chunk of request) chunks.push(chunk);
    const { method, url, headers } = request;
    const own = Object.entries(headers).filter(([name]) => name.startsWith('x-'));
    const text = Buffer.concat(chunks).toString();
    const body = text === '' ? undefined : JSON.parse(text);
    this.requests.push({ method, url, headers: Object.fromEntries(own), body });
    response.writeHead(this.answer.status).end(JSON.stringify(this.answer.body));
  });

  async open() {
    await new Promise((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${this.#server.address().port}`;
  }

  close() {
    this.#server.closeAllConnections();
    this.#server.close();
  }
}

let folder;
let environment;
const recorder = new Recorder();
before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'coffer-terminal-'));
  for (const name of ['bin', 'work']) mkdirSync(join(folder, name));
  symlinkSync(coffer, join(folder, 'bin/coffer'));
  environment = {
    ...cleanEnvironment(),
    PATH: `${join(folder, 'bin')}:${process.env.PATH}`,
    HOME: folder,
    LC_ALL: 'C.UTF-8',
    VAULT_ADDR: await recorder.open(),
    VAULT_TOKEN: 'the-token',
  };
});
beforeEach(() => (recorder.requests = []));
after(() => {
  recorder.close();
  rmSync(folder, { recursive: true, force: true });
});

/** @returns {Promise<{out: string, err: string, code: number}>} */
async function run(command, args, input = '') {
  const child = spawn(command, args, { cwd: join(folder, 'work'), env: environment, timeout: 120_000 });
  const [out, err] = [[], []];
  child.stdout.on('data', (data) => out.push(data));
  child.stderr.on('data', (data) => err.push(data));
  child.stdin.on('error', () => undefined); // who reads nothing may be gone
  child.stdin.end(input);
  const code = await new Promise((resolve) => child.once('close', resolve));
  return { out: Buffer.concat(out).toString(), err: Buffer.concat(err).toString(), code };
}

const SHELLS = [
  ['sh', ['-c']],
  ['bash', ['--norc', '-c']],
];

/** Each would do something in a shell, in curl, or in a policy. */
const NAMES = [
  '$(touch pwned)`touch pwned`$VAULT_TOKEN${HOME}',
  `"';touch pwned;'" \\ \\' !! !touch ~ * ?x=1#y&z`,
  '-o pwned\n@file [1-3]{a,b} %41 \u202ežluť',
];

describe('-output-curl-string', () => {
  for (const name of NAMES)
    it(`sends what the command sends, and no more, for ${JSON.stringify(name)}`, async () => {
      const args = ['write', `-header=x-name=${name.replaceAll(/[^ -~]/g, '')}`, `team/${name}`, `${name}=${name}`];
      await run(coffer, args);
      const { out, code } = await run(coffer, [args[0], '-output-curl-string', ...args.slice(1)]);
      assert.equal(code, 0);
      assert.ok(!out.includes('the-token'));
      for (const [shell, flags] of SHELLS) await run(shell, [...flags, out]);
      // pasted at a prompt: there the shell looks for "!" as well
      await run('bash', ['--norc', '-i'], out);
      const [own, ...pasted] = recorder.requests;
      assert.equal(own.headers['x-vault-token'], 'the-token');
      // These only let the CLI recognize a held or unfinished request. The printed command stays as Vault's.
      const { 'x-coffer-approval': approval, 'x-coffer-confirm': confirm, ...headers } = own.headers;
      assert.deepEqual([approval, confirm], ['token', 'true']);
      own.headers = headers;
      assert.deepEqual(pasted, [own, own, own]);
      assert.deepEqual(readdirSync(join(folder, 'work')), []);
    });
});

describe('a terminal', () => {
  const EVIL = '\u001b]52;c;cm0=\u0007\u009b2J\u007f\u202e\rx';
  const noEvil = (text) =>
    assert.doesNotMatch(text, /[\u0007\u001b\u007f-\u009f\u202e]|\r(?!\n)/, JSON.stringify(text));
  /** As at a terminal, which `script` is. */
  const typed = async (line) => (await run('script', ['-qec', line, '/dev/null'])).out;

  it('is shown what it would act on, in names, values, warnings and errors', async () => {
    const data = { [EVIL]: EVIL, keys: [EVIL], list: [EVIL], row: 'a\nroot_token    forged' };
    recorder.answer = { status: 200, body: { data, warnings: [EVIL] } };
    const table = await typed('coffer read x');
    noEvil(table);
    assert.match(table, /\\u001b\]52/);
    assert.doesNotMatch(table, /^root_token/m);
    noEvil(await typed('coffer list x'));
    const json = await typed('coffer read -format=json x');
    noEvil(json);
    assert.equal(JSON.parse(json).data[EVIL], EVIL);
    recorder.answer = { status: 400, body: { errors: [EVIL] } };
    noEvil(await typed('coffer read x'));
  });

  it('is another thing than a program, which gets the bytes as they are', async () => {
    recorder.answer = { status: 200, body: { data: { value: `${EVIL}\nb` } } };
    assert.ok((await run(coffer, ['read', 'x'])).out.includes(`${EVIL}\nb`));
    assert.equal((await run(coffer, ['read', '-field=value', 'x'])).out, `${EVIL}\nb`);
  });
});

it('a snapshot follows no link that was put in its way', async () => {
  const target = join(folder, 'target');
  writeFileSync(target, 'precious');
  recorder.answer = { status: 200, body: {} };
  const script = 'ln -s ../target "s.$$.partial"; exec coffer operator raft snapshot save s';
  const { code } = await run('sh', ['-c', script]);
  assert.equal(code, 2); // what the recorder sends is no snapshot
  const { out } = await run('cat', [target]);
  assert.equal(out, 'precious');
});
