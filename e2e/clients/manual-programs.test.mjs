/** The programs of the manual run as printed: over TLS, in a namespace, and in long runs through a failover. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { TestAuthority, pythonPrograms } from '../../libs/testing/dist/databases/index.js';
import { Cluster, cleanEnvironment } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { blocksOf } from '../harness/printed-commands.mjs';
import { pathWith, saveFiles, shell } from '../harness/printed-examples.mjs';
import { Hopeless, eventually } from '../harness/program.mjs';
import { startLoadBalancer } from './load-balancer.mjs';

const hasGo = spawnSync('go', ['version']).status === 0;
const LANGUAGES = ['node', 'python', ...(hasGo ? ['go'] : []), ...(isLong ? ['spring'] : [])];
const LOGIN = '200 /v1/auth/approle/login';
const RENEWAL = '200 /v1/auth/token/renew-self';
/** The first wait includes downloads and compilers. */
const WAIT_MS = 540_000;

const isRunning = (child) => child.exitCode === null && child.signalCode === null;

describe(`the manual's programs for ${LANGUAGES.join(', ')}`, () => {
  const programs = [];
  let authority, cluster, backend;

  async function start(name, variables) {
    const [page, cwd] = [`applications/${name}.md`, join(cluster.folder, name)];
    saveFiles(page, cwd);
    if (name === 'go')
      for (const file of ['go.mod', 'go.sum']) copyFileSync(join(import.meta.dirname, 'go', file), join(cwd, file));
    // The first login fails, except for Spring, which is configured to exit then.
    const route = (count) => (count > 0 || name === 'spring' ? backend.url : undefined);
    const balancer = await startLoadBalancer(await authority.issue('balancer'), route);
    const env = { ...cleanEnvironment(), ...variables, VAULT_ADDR: balancer.url };
    const child = spawn('bash', ['--norc', '-ec', blocksOf(page, 'Run')[0]], { cwd, env, detached: true });
    const program = { name, child, balancer, output: '' };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (program.output += text));
    programs.push(program);
  }

  function stopPrograms() {
    for (const { child, balancer } of programs.splice(0)) {
      if (isRunning(child)) process.kill(-child.pid, 'SIGKILL');
      balancer.stop();
    }
  }

  /** Waits until each program meets a condition on its output, and on its requests from now on. */
  const each = (what, condition) =>
    Promise.all(
      programs.map((program) => {
        const { requests } = program.balancer;
        const from = requests.length;
        const check = () => {
          if (!isRunning(program.child)) throw new Hopeless(`${program.name} exited: ${program.output}`);
          assert.ok(condition(requests.slice(from), program.output), program.output + requests.join('\n'));
          return true;
        };
        return eventually(`${program.name} ${what}`, check, WAIT_MS);
      }),
    );

  async function readsNewValue(username) {
    await eventually('a new version', () => cluster.must('POST', 'team/apps/data/shop', { data: { username } }));
    await each(`prints ${username}`, (_, output) => output.includes(`username: ${username}\n`));
  }

  before(async () => {
    process.on('exit', stopPrograms);
    const python = pythonPrograms('e2e-python', join(import.meta.dirname, 'python/requirements.txt'));
    [authority, cluster] = await Promise.all([TestAuthority.create(), Cluster.start({ nodes: isLong ? 3 : 1 })]);
    backend = await cluster.active();
    await cluster.must('POST', 'sys/namespaces/team', {});
    const common = { VAULT_NAMESPACE: 'team', VAULT_CACERT: authority.caFile, PATH: pathWith(python) };
    const setup = `${blocksOf('applications/overview.md', 'Setup')[0]}printenv VAULT_ROLE_ID VAULT_SECRET_ID`;
    const admin = { ...common, VAULT_ADDR: backend.url, VAULT_TOKEN: cluster.token };
    const [VAULT_ROLE_ID, VAULT_SECRET_ID] = (await shell(setup, cluster.folder, admin)).split('\n').slice(-2);
    // If a token expires on a busy machine, the program logs in again, and the test waits for a later renewal.
    await cluster.must('POST', 'team/auth/approle/role/shop', { token_ttl: 18 });
    for (const name of LANGUAGES) await start(name, { ...common, VAULT_ROLE_ID, VAULT_SECRET_ID });
  });
  after(async () => {
    stopPrograms();
    await cluster?.stop();
    authority?.remove();
  });

  it('log in and read', () => each('prints the secret', (_, output) => output.includes('username: shop\n')));

  it('log in again after a revocation', async () => {
    const logins = each('logs in', (requests) => requests.includes(LOGIN));
    await Promise.all([logins, cluster.must('POST', 'team/sys/leases/revoke-prefix/auth/approle', {})]);
    await readsNewValue('after-revocation');
  });

  if (isLong)
    it('survive the loss of the active node', async () => {
      backend = await cluster.active();
      await cluster.kill(backend);
      await each('reaches the dead node', (requests) => requests.some((line) => line.startsWith('reset')));
      backend = cluster.nodes.find((node) => node.process.alive);
      await readsNewValue('after-failover');
    });

  it('renew their tokens', () => each('renews', (requests) => requests.includes(RENEWAL)));

  if (isLong)
    it('replace a token before its maximum TTL', async () => {
      await cluster.must('POST', 'team/auth/approle/role/shop', { token_max_ttl: 30 });
      const lifetimes = (requests) => requests.join().split(LOGIN).slice(1, -1);
      await each('logs in again without a 403', (requests) =>
        lifetimes(requests).some((lifetime) => lifetime.includes(RENEWAL) && !lifetime.includes('403')),
      );
    });
});
