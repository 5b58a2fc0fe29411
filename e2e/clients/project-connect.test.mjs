/** Runs what `project connect` prints: the step on a mock runner, and the annotations through the injector and agent. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { after, it } from 'node:test';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { injection } from '../../apps/injector/dist/inject.js';
import { patched } from '../../apps/injector/dist/json-patch.js';
import { TestIssuer } from '../../libs/testing/dist/issuer/index.js';
import { call, cleanEnvironment, must, startDevServer } from '../harness/cluster.mjs';
import { coffer, freePort, node, root } from '../harness/program.mjs';

const [server, issuer, kubePort] = await Promise.all([startDevServer(), TestIssuer.open(), freePort()]);
const kubeApi = spawn(node, [join(root, 'e2e/conformance/services/kubeapi.mjs'), String(kubePort)]);
const PUSH = { repository: 'acme/shop', ref: 'refs/heads/main', event_name: 'push' };
const runner = createServer(({ url }, response) => {
  const aud = new URL(url, 'http://runner').searchParams.get('audience');
  response.end(JSON.stringify({ value: issuer.token({ ...PUSH, aud }, Date.now()) }));
}).listen(0, '127.0.0.1');
await once(runner, 'listening');
after(() => Promise.all([kubeApi.kill(), runner.close(), issuer.close(), server.stop()]));

const file = (name) => join(server.folder, name);
const shell = (script, variables) =>
  promisify(execFile)('bash', ['--norc', '-eo', 'pipefail', '-c', script], {
    cwd: server.folder,
    timeout: 60_000,
    env: { ...cleanEnvironment(), PATH: `${dirname(coffer)}:${process.env.PATH}`, HOME: server.folder, ...variables },
  });
const cli = (line) => shell(`coffer ${line}`, { VAULT_ADDR: server.url, VAULT_TOKEN: server.token });
const json = async (command, rest) => JSON.parse((await cli(`project ${command} -format=json ${rest}`)).stdout);
const printed = ({ stdout }) => parse(stdout.slice(stdout.indexOf('# Add to')));
const GITHUB = `-github=acme/shop -github-issuer=${issuer.url}`;

function login({ auth_path: mount, role, audience: aud }, claims) {
  const jwt = issuer.token({ ...PUSH, aud, ...claims }, Date.now());
  return call(server.url, 'POST', `auth/${mount}/login`, { body: { role, jwt } });
}

async function startPod({ metadata, spec }) {
  const pod = { metadata, spec: { ...spec, containers: [{ name: 'app', image: 'app' }] } };
  const defaults = {
    service: server.url,
    'agent-image': 'coffer',
    'auth-type': 'kubernetes',
    'secret-volume-path': server.folder,
  };
  const { patch, warnings = [] } = injection(pod, 'shop', { defaults, caPem: '', nativeSideCars: true });
  assert.deepEqual(warnings, []);
  const [{ env, volumeMounts }] = patched(pod, patch).spec.initContainers;
  const [{ name: volume, projected }] = spec.volumes;
  const { path, audience } = projected.sources[0].serviceAccountToken;
  const account = { namespace: 'shop', serviceaccount: { name: spec.serviceAccountName, uid: '1' } };
  writeFileSync(file(path), issuer.token({ aud: [audience], 'kubernetes.io': account }, Date.now()));
  const config = Buffer.from(env.find(({ name }) => name === 'VAULT_CONFIG').value, 'base64').toString();
  const { mountPath } = volumeMounts.find(({ name }) => name === volume);
  writeFileSync(
    file('agent.json'),
    config.replaceAll(mountPath, server.folder).replaceAll('/home/vault', server.folder),
  );
  await shell('exec coffer agent -config=agent.json');
  return JSON.parse(readFileSync(file('env.json'), 'utf8'));
}

writeFileSync(file('deploy.sh'), '#!/bin/sh\necho "deploying with $A $B"\n', { mode: 0o755 });
writeFileSync(file('reviewer'), 'reviewer-token\n');
await must(server, 'POST', 'sys/namespaces/team', {});

for (const [namespace, secrets] of [
  ['', { prod: { A: '1' }, 'prod/db': { B: '2' } }],
  ['team/', { 'prod/a "}}': { A: '1' }, 'prod/deep/b': { B: '2' } }],
]) {
  const where = `-namespace=${namespace}`;

  it(`prints a step that works in the namespace "${namespace}"`, async () => {
    await cli(`project create ${where} -protect=prod shop`);
    for (const [path, data] of Object.entries({ ...secrets, 'prod/deleted': { A: 'old' } }))
      await must(server, 'POST', `${namespace}secret/data/shop/${encodeURI(path)}`, { data });
    await must(server, 'DELETE', `${namespace}secret/data/shop/prod/deleted`);
    issuer.mood = 'failing';
    const output = await cli(`project connect ${where} -env=prod ${GITHUB} shop`);
    assert.match(output.stderr, /cannot reach http:.*error checking oidc discovery URL/s);
    issuer.mood = 'well';
    const { run, env } = printed(output).steps[1];
    const url = `http://127.0.0.1:${runner.address().port}/token?api-version=2.0`;
    // The checkout has a project file, whose default environment the job may not read.
    const checkout =
      'cd "$(mktemp -d -p .)"; cp ../deploy.sh .; coffer project init -method=oidc -role=people dev=secret/shop/dev';
    const job = await shell(`${checkout}\n${run}`, { ...env, ACTIONS_ID_TOKEN_REQUEST_URL: url });
    assert.match(job.stdout, /^deploying with 1 2\nSuccess! .*revoke-self/m);
  });

  it(`prints annotations that work in the namespace "${namespace}"`, async () => {
    const flags = `${where} -env=prod -kubernetes=shop/app -kubernetes-host=http://127.0.0.1:${kubePort} -kubernetes-reviewer-token=reviewer shop`;
    assert.doesNotMatch((await cli(`project connect -dry-run ${flags}`)).stdout, /reviewer-token/);
    assert.deepEqual(await startPod(printed(await cli(`project connect ${flags}`))), { A: '1', B: '2' });
    assert.deepEqual((await json('connect', flags)).changes, []);
  });
}

it('does not let a job be the requester or the approver of a change', async () => {
  const { auth } = (await login(await json('connect', '-env=prod -github=acme/shop shop'))).body;
  await assert.rejects(cli('project add -role=reader -env=prod shop github-actions/acme/shop'), /pull requests/);
  for (const role of ['developer', 'approver'])
    await must(server, 'POST', `identity/group/name/project.shop.${role}`, { member_entity_ids: [auth.entity_id] });
  assert.match((await json('show', 'shop')).warnings.join(), /github-actions\/acme\/shop .*pull requests/);
  const asJob = (path, body) => call(server.url, 'POST', path, { token: auth.client_token, body });
  assert.match(
    (await asJob('secret/data/shop/prod', { data: { A: 'own' } })).body.errors[0],
    /cannot wait for control group approval/,
  );
  assert.equal((await asJob('sys/control-group/authorize', { accessor: 'any' })).status, 403);
  await cli('project remove shop github-actions/acme/shop');
});

it('finds a repository in a group, also in a project that it is not connected to', async () => {
  const { auth } = (await login(await json('connect', '-env=prod -github=acme/shop shop'))).body;
  await cli('project create -protect=prod blog');
  await assert.rejects(cli('project add -role=approver blog github-actions/acme/shop'), /pull requests/);
  await must(server, 'POST', 'identity/group/name/bots', { member_entity_ids: [auth.entity_id] });
  assert.match((await cli('project add -role=reader -env=prod blog group/bots')).stderr, /acme\/shop is a repository/);
  assert.match((await json('show', 'blog')).warnings.join(), /acme\/shop is a repository/);
  await cli('project delete -yes blog');
});

it('keeps pull requests out of production', async () => {
  const prod = await json('connect', '-env=prod -github=acme/shop shop');
  assert.deepEqual(prod.changes, []);
  const named = await json(
    'connect',
    `-env=prod -github=acme/web -github-issuer=${issuer.url} -github-environment=live shop`,
  );
  const live = { repository: 'acme/web', environment: 'live' };
  assert.equal((await login(prod)).status, 200);
  assert.equal((await login(named, live)).status, 200);
  for (const event of ['pull_request', 'pull_request_target', 'workflow_run', 'issue_comment', 'merge_group']) {
    assert.equal((await login(prod, { event_name: event })).status, 400);
    assert.equal((await login(named, { ...live, event_name: event })).status, 400);
  }
  for (const claims of [{ ref: 'refs/tags/main' }, { ref: 'refs/heads/main2' }, live, { aud: 'other' }])
    assert.equal((await login(prod, claims)).status, 400);

  const dev = await json('connect', `-env=dev ${GITHUB} shop`);
  assert.match(dev.warnings.join(), /Every branch and pull request of acme\/shop can read dev/);
  const token = (await login(dev, { event_name: 'pull_request' })).body.auth.client_token;
  assert.equal((await call(server.url, 'GET', 'secret/data/shop/prod', { token })).status, 403);
  const { stderr } = await cli('project create -protect=dev shop').catch((error) => error);
  await cli(/"(project connect .*?)"/.exec(stderr)[1]);
  await cli('project create -protect=dev shop');
  assert.equal((await login(dev, { event_name: 'pull_request' })).status, 400);
});

it('shows and removes connections, also after their mount has moved', async () => {
  await cli('auth move auth/github-actions auth/ci');
  await cli('project disconnect -env=dev -github=acme/shop shop');
  assert.equal((await must(server, 'GET', 'auth/ci/role?list=true')).data.keys.length, 2);
  const { connections, warnings } = await json('show', 'shop');
  assert.deepEqual(connections.map(({ name }) => name).sort(), ['acme/shop', 'acme/web', 'shop/app']);
  assert.doesNotMatch(warnings.join(), /The role/);
  await cli('project delete -yes shop');
  for (const mount of ['ci', 'kubernetes'])
    assert.equal((await call(server.url, 'GET', `auth/${mount}/role?list=true`, { token: server.token })).status, 404);
});
