/** The audit logs of three nodes, each with files of its own that are rotated, are searched as one. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, call } from '../harness/cluster.mjs';
import { pause } from '../harness/program.mjs';
import { commandWithOwnLogs, logsOf, noMounts } from '../harness/own-logs.mjs';

/** `NODE_ID REQUEST_ID` of each read of a path in a node's files. */
const loggedReads = (node, path) =>
  readdirSync(logsOf(node))
    .flatMap((name) => readFileSync(join(logsOf(node), name), 'utf8').split('\n'))
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line))
    .filter(({ type, request }) => type === 'response' && request.operation === 'read' && request.path === path)
    .map(({ request }) => `${node.id} ${request.id}`);

describe('the audit log of three nodes', { skip: noMounts && 'needs Linux and root' }, () => {
  let cluster;
  const ask = async (node, method, path, body, options = {}) => {
    const { status, body: answer } = await cluster.request(node, method, path, { ...(body && { body }), ...options });
    assert.ok(status < 300, `${method} ${path} answered ${status}: ${JSON.stringify(answer)}`);
    return answer;
  };
  const search = async (question = {}, options = {}) =>
    ask(cluster.nodes[0], 'POST', 'sys/internal/audit/search', question, options);
  const tokenWith = async (policy, options = {}) => {
    await ask(cluster.nodes[0], 'PUT', 'sys/policies/acl/searcher', { policy }, options);
    const { auth } = await ask(cluster.nodes[0], 'POST', 'auth/token/create', { policies: ['searcher'] }, options);
    return auth.client_token;
  };

  before(async () => {
    cluster = await Cluster.start({ nodes: 3, command: commandWithOwnLogs() });
    await cluster.mountKv();
    for (const node of cluster.nodes) mkdirSync(logsOf(node), { recursive: true });
  });
  after(() => cluster?.stop());

  it('says what to enable while no device keeps files', async () => {
    const { status, body } = await cluster.request(cluster.nodes[0], 'POST', 'sys/internal/audit/search', { body: {} });
    assert.equal(status, 400);
    assert.match(body.errors[0], /coffer audit enable file file_path=/);
  });

  it('is searched as one, page by page, while files are rotated', async () => {
    const each = 800;
    await ask(cluster.nodes[0], 'PUT', 'kv/wanted', { a: 1 });
    // A lagging standby forwards reads until it has opened the device, and the active node records those.
    const [active, [lagging]] = [await cluster.active(), await cluster.standbys()];
    lagging.process.signal('SIGSTOP');
    const resumed = pause(400).then(() => lagging.process.signal('SIGCONT'));
    const options = { file_path: join(cluster.folder, 'logs/audit.log'), rotate_bytes: '1048576' };
    await ask(active, 'PUT', 'sys/audit/file', { type: 'file', options });
    const requestIds = [];
    await Promise.all(
      cluster.nodes.map(async (node) => {
        for (let at = 0; at < each; at++) requestIds.push((await ask(node, 'GET', 'kv/wanted')).request_id);
      }),
    );
    await resumed;
    for (const node of cluster.nodes) assert.ok(readdirSync(logsOf(node)).length > 1, 'the device rotated its file');
    const logged = cluster.nodes.flatMap((node) => loggedReads(node, 'kv/wanted'));
    const found = new Map();
    let before = Infinity;
    let cursor;
    let turn = 0;
    do {
      const { data, warnings } = await search({ path: 'kv/wanted', operation: 'read', limit: 200, cursor });
      assert.equal(warnings, null);
      assert.equal(data.damaged_lines, 0);
      for (const { node_id: node, entry } of data.entries) {
        assert.ok(!found.has(entry.request.id), 'no entry comes twice');
        found.set(entry.request.id, node);
        const time = Date.parse(entry.time);
        assert.ok(time <= before, 'the newest come first');
        before = time;
      }
      ({ cursor } = data);
      // As logrotate does.
      const node = cluster.nodes[turn++ % 3];
      renameSync(join(logsOf(node), 'audit.log'), join(logsOf(node), `audit.log.${turn}`));
      node.process.signal('SIGHUP');
    } while (cursor);
    assert.deepEqual([...found.keys()].sort(), requestIds.sort());
    assert.deepEqual([...found].map(([id, node]) => `${node} ${id}`).sort(), logged.sort());
  });

  it('tells where a token was used that somebody found', async () => {
    const { auth } = await ask(cluster.nodes[1], 'POST', 'auth/token/create', { policies: ['default'] });
    const token = auth.client_token;
    await ask(cluster.nodes[2], 'GET', 'auth/token/lookup-self', undefined, { token });
    const { data } = await search({ value: token });
    const paths = data.entries.map(({ entry }) => entry.request.path);
    assert.deepEqual(paths, ['auth/token/lookup-self', 'auth/token/create']);
    assert.ok(!JSON.stringify(data).includes(token));
    const byAccessor = await search({ accessor: auth.accessor });
    assert.equal(byAccessor.data.entries.length, 1);
  });

  it('shows refusals, also to people at a terminal, whatever was sent', async () => {
    const hostile = 'kv/<img src=x onerror=alert(1)>$(touch x)';
    const { auth } = await ask(cluster.nodes[0], 'POST', 'auth/token/create', { policies: ['default'] });
    const path = hostile.split('/').map(encodeURIComponent).join('/');
    const refused = await call(cluster.nodes[1].url, 'GET', path, { token: auth.client_token });
    assert.equal(refused.status, 403);
    const { data } = await search({ outcome: 'refused', path: hostile });
    assert.deepEqual(
      data.entries.map(({ outcome, entry }) => [outcome, entry.request.path]),
      [['refused', hostile]],
    );
    const shown = await cluster.cli(cluster.nodes[0], ['audit', 'search', '-outcome=refused', '-since=1h']);
    assert.equal(shown.code, 0, shown.stderr);
    assert.match(shown.stdout, /^Time +Who +Operation +Path/);
    assert.match(shown.stdout, /read +kv\/<img/);
  });

  it('is closed to who has no sudo there, and shows a namespace its own alone', async () => {
    const path = 'sys/internal/audit/search';
    const without = await tokenWith(`path "${path}" { capabilities = ["update"] }`);
    const refused = await cluster.request(cluster.nodes[0], 'POST', path, { body: {}, token: without });
    assert.equal(refused.status, 403);
    const rules = `path "${path}" { capabilities = ["update", "sudo"] }`;
    assert.ok((await search({}, { token: await tokenWith(rules) })).data.entries.length > 0);
    for (const name of ['one', 'two']) await ask(cluster.nodes[0], 'POST', `sys/namespaces/${name}`, {});
    const inside = (name) => ({ headers: { 'X-Vault-Namespace': name } });
    const token = await tokenWith(rules, inside('one'));
    await ask(cluster.nodes[0], 'GET', 'sys/policies/acl/default', undefined, inside('two'));
    const { data } = await search({ limit: 1000 }, { token, ...inside('one') });
    const seen = new Set(data.entries.map(({ entry }) => entry.request.namespace.path));
    assert.deepEqual([...seen], ['one/']);
  });

  it('names a node that is away', async () => {
    const [away] = await cluster.standbys();
    await cluster.kill(away);
    const { warnings, data } = await ask(await cluster.active(), 'POST', 'sys/internal/audit/search', {});
    assert.match(warnings.join(), new RegExp(`"${away.id}" did not respond`));
    assert.ok(data.entries.length > 0);
    const { stdout, stderr } = await cluster.cli(await cluster.active(), ['audit', 'search', '-format=json']);
    assert.ok(JSON.parse(stdout).length > 0);
    assert.match(stderr, new RegExp(`"${away.id}" did not respond`));
  });
});
