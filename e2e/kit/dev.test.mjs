/** `npm run dev`, in a copy of the sources that was never built. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { openChromium } from '../harness/chromium.mjs';
import { ServerProcess, call } from '../harness/cluster.mjs';
import { eventually, freePort, node, root } from '../harness/program.mjs';

const ENGINE = 'libs/plugins/secrets/totp/src/code.path.ts';
let folder, url, dev, browser;

const request = (method, path, body) => call(url, method, path, { token: 'root', body });
const validate = async () => (await request('POST', 'totp/code/app', { code: '' })).body.errors.join();
const logs = (pattern) => eventually(`the log matches ${pattern}`, () => pattern.exec(dev.log));

/** @returns the number of the changed line */
function edit(path, from, to) {
  const [head, ...rest] = readFileSync(join(folder, path), 'utf8').split(from);
  assert.equal(rest.length, 1, `${path} has "${from}" once`);
  writeFileSync(join(folder, path), head + to + rest[0]);
  return head.split('\n').length;
}

before(async () => {
  // Hard links need the checkout's file system.
  mkdirSync(join(root, 'dist'), { recursive: true });
  folder = mkdtempSync(join(root, 'dist/dev-test-'));
  const copy = 'git ls-files -z -co --exclude-standard apps libs tools "*.json" | xargs -0 cp -P --parents -t "$0"';
  execFileSync('sh', ['-c', copy, folder], { cwd: root });
  const packages = ['node_modules/{*,.*lock*}', '{apps,libs}/{*,*/*,plugins/*/*}/node_modules'];
  execFileSync('cp', ['-al', '--parents', ...globSync(packages, { cwd: root }), folder], { cwd: root });
  const address = `127.0.0.1:${await freePort()}`;
  url = `http://${address}`;
  const command = ['npm', '--prefix', folder, 'run', 'dev', '--', `-dev-listen-address=${address}`];
  dev = new ServerProcess(command, join(folder, 'dev.log'), { HOME: folder });
  await eventually('the server starts', () => request('POST', 'sys/mounts/totp', { type: 'totp' }));
  await request('POST', 'totp/keys/app', { generate: true, issuer: 'a', account_name: 'b' });
});
after(async () => {
  await browser?.close();
  await dev?.end();
  rmSync(folder, { recursive: true });
});

it("serves an engine's change, and keeps the data and the user's stored token", async (context) => {
  assert.match(await validate(), /the code value is required/);
  const savedMs = performance.now();
  edit(ENGINE, 'the code value is required', 'edited');
  await eventually('the response changes', async () => (await validate()) === 'edited');
  context.diagnostic(`${Math.round(performance.now() - savedMs)} ms from saving to the changed response`);
  assert.equal(existsSync(join(folder, '.vault-token')), false);
});

it('keeps serving after a syntax error, and names the source line of an exception', async () => {
  edit(ENGINE, "badRequest('edited')", "new Error('edited'");
  await logs(/The build failed/);
  assert.equal(await validate(), 'edited');
  assert.equal((await request('POST', 'sys/mounts/pki', { type: 'pki' })).status, 204, 'it can still load an engine');
  const line = edit(ENGINE, "'edited'", "'edited')");
  const frame = new RegExp(`at .*${ENGINE}:${line}:`);
  await eventually('the stack names the line', () => validate().then(() => frame.test(dev.log)));
});

it('updates the UI without losing what was typed, and signs in', async () => {
  const [, ui] = await logs(/hot reload: (\S+)/);
  browser = await openChromium();
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  await page.goto(ui);
  await page.getByRole('textbox', { name: 'Token' }).fill('root');
  edit('apps/ui/src/screens/gate/sign-in.tsx', '`Sign in to ', '`Welcome to ');
  await page.getByRole('heading', { name: /^Welcome to/ }).waitFor();
  assert.equal(await page.getByRole('textbox', { name: 'Token' }).inputValue(), 'root');
  await page.getByRole('button', { name: 'Sign in', exact: true }).click();
  await page.getByRole('heading', { name: /^Serving/ }).waitFor();
  assert.equal((await fetch(`${ui}@fs${folder}/dev.log`)).status, 403);
});

it('stops the server when it is stopped', async () => {
  await dev.end();
  await assert.rejects(request('GET', 'sys/health'));
});

it('rejects an unknown app', () => {
  const { status, stderr } = spawnSync(node, [join(folder, 'tools/dev/dev.mjs'), 'sever'], { encoding: 'utf8' });
  assert.deepEqual([status, /Unknown app "sever"/.test(stderr)], [1, true]);
});
