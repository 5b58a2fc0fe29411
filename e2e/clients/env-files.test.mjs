/** Each target of an export reads seeded values, and must get them unchanged. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { after, it } from 'node:test';
import { promisify } from 'node:util';
import { exportValues } from '../../libs/formats/secret-files/dist/index.js';
import { condaPrograms, npmPackages, pythonPrograms } from '../../libs/testing/dist/databases/index.js';
import { testSeed } from '../harness/program.mjs';

const folder = mkdtempSync(join(tmpdir(), 'coffer-env-files-'));
const file = join(folder, 'exported');
after(() => rmSync(folder, { recursive: true }));

const options = { cwd: folder, env: { PATH: process.env.PATH, HOME: folder }, maxBuffer: 1 << 24 };
const run = async (program, ...args) => (await promisify(execFile)(program, args, options)).stdout;
const variablesOf = (assignments) => new Map(assignments.map((each) => each.split(/=(.*)/s)));
const printedBy = async (...command) => variablesOf((await run(...command)).split('\0'));

const PIECES = [
  ...' \t\n\r\v\f\\\\""\'\'`$#=:!%{}~nä😀\u001b\u001c\u007f\u0085\u00a0\u2028\ufeff',
  ...['', '\r\n', '\\n', '${V0}', '$V0', '$(echo a)', ' #', 'export ', '\nV0=b', 'word'],
];
const NAMES = ['export', 'exported', '__proto__', 'a.b-c', '-a', '1', 'ä', 'a b', 'a=b', '#a', ''];
/** Every target must hold these. */
const USUAL = ['', "p'a$s", `a'b"c`, '\\\\', 'C:\\new\\', ' a # b ', '{"a":"b\\n"}', 'postgres://a:b@c/d?e=f#g'];

function seededEntries() {
  let state = testSeed(1);
  const below = (bound) => (state = (state * 48_271) % 2_147_483_647) % bound;
  const text = () => Array.from({ length: 1 + below(9) }, () => PIECES[below(PIECES.length)]).join('');
  return [
    ...Array.from({ length: 3000 }, (_, index) => [`V${index}`, text()]),
    ...NAMES.map((name) => [name, 'a']),
    ...[65_535, 65_536, 131_071, 131_072].map((bytes, index) => [`L${index}`, 'a'.repeat(bytes - 'L0='.length)]),
  ];
}

/** Docker's client parses the file, and sends the variables to the daemon, here a mock. */
async function readWithDocker() {
  let created;
  const daemon = createServer(async (request, response) => {
    if (request.url.includes('/containers/create')) created = await json(request);
    response.writeHead(200, { 'Content-Type': 'application/json', 'Api-Version': '1.44' }).end('{"Id":"1"}');
  });
  const socket = join(folder, 'mock.sock');
  await once(daemon.listen(socket), 'listening');
  try {
    await run('docker', `--host=unix://${socket}`, 'create', `--env-file=${file}`, 'image');
    return variablesOf(created.Env);
  } finally {
    daemon.close();
  }
}

const python = () =>
  join(pythonPrograms('e2e-dotenv', join(import.meta.dirname, 'python/dotenv-requirements.txt')), 'python');
const IN_PYTHON = 'import dotenv, os; dotenv.load_dotenv("exported"); os.execv("/usr/bin/env", ["env", "-0"])';
const IN_NODE = 'Object.entries(process.env).map(([name, value]) => `${name}=${value}\\0`).join("")';
const inShell = (shell, script) => () => printedBy(shell, '-ec', `${script}; /usr/bin/env -0`);

const loaders = () => npmPackages('env-loaders', '@next/env@16.5.3', 'dotenv@16.4.7', 'dotenv-expand@12.0.3');

/** One variable at a time: it copies the whole environment for each, which takes minutes for thousands. */
function readWithDotenvExpand() {
  const require = loaders();
  const expand = (value) => require('dotenv-expand').expand({ parsed: { value }, processEnv: {} }).parsed.value;
  return new Map(Object.entries(require('dotenv').parse(readFileSync(file))).map(([key, text]) => [key, expand(text)]));
}

function readWithNext() {
  copyFileSync(file, join(folder, '.env.local'));
  const script = `require(process.argv[1]).loadEnvConfig('.'); ${IN_NODE}`;
  return printedBy(process.execPath, '-p', script, loaders().resolve('@next/env'));
}

/** `config` needs no daemon. It prints a Compose file, in which each dollar sign is doubled. */
async function readWithCompose() {
  writeFileSync(join(folder, 'compose.yaml'), 'services: { app: { image: none, env_file: exported } }');
  const compose = join(condaPrograms('docker-compose', ['docker-compose']), 'docker-compose');
  const { services } = JSON.parse(await run(compose, `--host=unix://${folder}/none.sock`, 'config', '--format=json'));
  return new Map(Object.entries(services.app.environment).map(([key, value]) => [key, value.replaceAll('$$', '$')]));
}

async function check(target, read, entries) {
  writeFileSync(file, exportValues(Object.fromEntries(entries), target).text);
  const got = await read();
  const misread = entries.filter(([key, value]) => got.get(key) !== value);
  assert.deepEqual(
    misread.slice(0, 10).map(([key, value]) => ({ key, value, got: got.get(key) })),
    [],
  );
}
const heldBy = (target, entries) => entries.filter(([key, value]) => exportValues({ [key]: value }, target).text);

for (const [consumer, target, read] of [
  ['sh', 'shell', inShell('sh', '. ./exported')],
  ['bash', 'shell', inShell('bash', 'eval "$(cat exported)"')],
  ['Node', 'node', () => printedBy(process.execPath, `--env-file=${file}`, '-p', IN_NODE)],
  ['python-dotenv', 'python-dotenv', () => printedBy(python(), '-c', IN_PYTHON)],
  ['Docker', 'docker', readWithDocker],
  ['Compose', 'compose', readWithCompose],
  ['Next.js', 'dotenv-expand', readWithNext],
  ['dotenv-expand', 'dotenv-expand', readWithDotenvExpand],
])
  it(`${consumer} reads every value that was not rejected`, async () => {
    const held = heldBy(target, seededEntries());
    assert.ok(held.length > 1500, `only ${held.length} values were exported`);
    await check(target, read, [...USUAL.map((value, index) => [`USUAL${index}`, value]), ...held]);
  });

it('rejects those of its own variables that bash does not pass on', async () => {
  const names = (await run('bash', '-c', 'true; compgen -v')).trim().split('\n');
  await check(
    'shell',
    inShell('bash', '. ./exported'),
    heldBy(
      'shell',
      names.map((name) => [name, '1+1']),
    ),
  );
});
