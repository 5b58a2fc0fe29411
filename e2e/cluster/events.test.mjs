/**
 * Events on three nodes: a subscriber at a standby hears of each write through any node, also while the leader is killed,
 * and a webhook that fails at first gets each of them in the end.
 */
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import WebSocket from 'ws';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

/** Opens a WebSocket as the Vault Secrets Operator does: it follows redirects to the active node. */
async function connect(address, headers) {
  for (let url = address; ;) {
    const socket = new WebSocket(url, { headers });
    const opened = await new Promise((resolve, reject) => {
      socket.once('open', () => resolve(socket));
      socket.once('error', reject);
      socket.once('unexpected-response', (request, response) => {
        request.destroy();
        if (response.statusCode === 307) resolve(response.headers.location);
        else reject(new Error(`answered ${response.statusCode}`));
      });
    });
    if (opened === socket) return socket;
    url = opened;
  }
}

/** Subscribes as that operator does, and parses what it parses. */
async function subscribe({ url }, token, path = 'kv*') {
  const headers = { 'X-Vault-Request': 'true', 'X-Vault-Token': token, 'X-Vault-Namespace': '' };
  const socket = await connect(`${url.replace('http', 'ws')}/v1/sys/events/subscribe/${path}?json=true`, headers);
  const events = [];
  const closed = new Promise((resolve) => socket.once('close', resolve));
  socket.on('message', (data) => {
    const { data: told } = JSON.parse(data.toString());
    const { path: place, modified, vault_index: index } = told.event.metadata;
    events.push({ place, modified, index, type: told.event_type, namespace: told.namespace ?? '' });
  });
  return { events, closed, close: () => socket.terminate() };
}

describe('events of a cluster', () => {
  let cluster;
  let receiver;
  /** What the webhook got, by its id; each is refused twice. */
  const received = new Map();
  let secret;

  const ok = async (node, method, path, body) => {
    const answer = await cluster.request(node, method, path, { body });
    assert.ok(answer.status < 300, `${method} ${path} answered ${answer.status}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  };
  const write = (node, name) => ok(node, 'PUT', `secret/data/${name}`, { data: { name } });

  before(async () => {
    cluster = await Cluster.start({ nodes: 3 });
    const [node] = cluster.nodes;
    await ok(node, 'POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' } });
    receiver = createServer(async (request, response) => {
      const body = Buffer.concat(await Array.fromAsync(request));
      const { 'webhook-id': id, 'webhook-timestamp': time, 'webhook-signature': signature } = request.headers;
      const key = Buffer.from(secret.replace('whsec_', ''), 'base64');
      const expected = createHmac('sha256', key).update(`${id}.${time}.`).update(body).digest('base64');
      const before = received.get(id) ?? { attempts: 0 };
      received.set(id, {
        attempts: before.attempts + 1,
        isSigned: signature === `v1,${expected}`,
        path: JSON.parse(body).data.event.metadata.path,
      });
      response.writeHead(before.attempts < 2 ? 500 : 204).end();
    });
    await new Promise((resolve) => receiver.listen(0, '127.0.0.1', resolve));
  });
  after(async () => {
    receiver?.closeAllConnections();
    receiver?.close();
    await cluster?.stop();
  });

  it('refuses a webhook at an address of the node, unless the operator allows it', async () => {
    const [node] = cluster.nodes;
    const url = `http://127.0.0.1:${receiver.address().port}/hook`;
    const body = { url, event_types: 'kv-v2/*' };
    const written = await cluster.request(node, 'PUT', 'sys/events/webhooks/audit', { body });
    assert.equal(written.status, 400);
    assert.match(written.body.errors[0], /127\.0\.0\.1 is a private address/);
    await ok(node, 'PUT', 'sys/events/config', { allowed_internal_addresses: '127.0.0.1' });
    ({ secret } = (await ok(node, 'PUT', 'sys/events/webhooks/audit', body)).data);
    // The operator takes the permission back: the webhook stays, and gets nothing.
    await ok(node, 'PUT', 'sys/events/config', { allowed_internal_addresses: [] });
    const refused = await ok(node, 'PUT', 'sys/events/webhooks/audit/test', {});
    assert.equal(refused.data.delivered, false);
    assert.match(refused.data.error, /no public address was found/);
    await ok(node, 'PUT', 'sys/events/config', { allowed_internal_addresses: '127.0.0.1' });
    const answered = await ok(node, 'PUT', 'sys/events/webhooks/audit/test', {});
    assert.match(answered.data.error, /the receiver responded with status 500/);
  });

  it('reach a subscriber and a webhook from any node, whoever leads', async () => {
    const [standby, other] = await cluster.standbys();
    const leader = await cluster.active();
    const subscriber = await subscribe(standby, cluster.token);
    const names = [];
    try {
      for (const node of [leader, standby, other]) {
        names.push(`before-${node.id}`);
        await write(node, names.at(-1));
      }
      await eventually('the first events', () => subscriber.events.length === 3);
      await cluster.kill(leader);
      for (const node of [standby, other]) {
        names.push(`after-${node.id}`);
        await write(node, names.at(-1));
      }
      const paths = names.map((name) => `secret/data/${name}`);
      await eventually('all events', () => subscriber.events.length === paths.length);
      assert.deepEqual(
        subscriber.events.map(({ place }) => place),
        paths,
      );
      assert.ok(subscriber.events.every(({ modified, type }) => modified === 'true' && type === 'kv-v2/data-write'));
      await eventually('the webhook has all', () => {
        const taken = [...received.values()].filter(({ attempts }) => attempts > 2).map(({ path }) => path);
        return paths.every((path) => taken.includes(path));
      });
      assert.ok([...received.values()].every(({ isSigned }) => isSigned));
      await cluster.restart(leader);
    } finally {
      subscriber.close();
    }
  });

  it('bring an index with which the next read is fresh on any node', async () => {
    const [standby, other] = await cluster.standbys();
    const subscriber = await subscribe(standby, cluster.token, 'kv-v2/data-write');
    try {
      await write(other, 'fresh');
      await eventually('the event', () => subscriber.events.length === 1);
      const [{ index }] = subscriber.events;
      const headers = { 'X-Vault-Index': index, 'X-Vault-Inconsistent': 'allow-stale' };
      const read = await cluster.request(other, 'GET', 'secret/data/fresh', { headers });
      assert.equal(read.body.data.data.name, 'fresh');
    } finally {
      subscriber.close();
    }
  });

  it('are for who may subscribe there, for as long as the token is good', async () => {
    const [standby, other] = await cluster.standbys();
    const policy = `path "sys/events/subscribe/kv*" { capabilities = ["read"] }
      path "secret/data/mine/*" { capabilities = ["list", "subscribe"] subscribe_event_types = ["kv-v2/data-*"] }`;
    await ok(other, 'PUT', 'sys/policies/acl/listener', { policy });
    const { auth } = await ok(other, 'POST', 'auth/token/create', { policies: ['listener'] });
    await assert.rejects(subscribe(standby, auth.client_token, 'database*'), /answered 403/);
    const subscriber = await subscribe(standby, auth.client_token);
    try {
      for (const name of ['others/a', 'mine/a']) await write(other, name);
      await eventually('its event', () => subscriber.events.length > 0);
      assert.deepEqual(
        subscriber.events.map(({ place }) => place),
        ['secret/data/mine/a'],
      );
      await ok(other, 'POST', 'auth/token/revoke', { token: auth.client_token });
      await subscriber.closed;
    } finally {
      subscriber.close();
    }
  });

  it('are printed by the command line', async () => {
    const [standby, other] = await cluster.standbys();
    const printed = cluster.cli(standby, [
      'events',
      'subscribe',
      '-timeout=10s',
      '-filter=data_path contains "cli"',
      'kv*',
    ]);
    let written = 0;
    const writing = setInterval(() => void write(other, `cli-${written++}`).catch(() => undefined), 500);
    try {
      const { code, stdout, stderr } = await printed;
      assert.equal(code, 0, stderr);
      const [line] = stdout.split('\n');
      assert.match(JSON.parse(line).data.event.metadata.data_path, /^secret\/data\/cli-/);
    } finally {
      clearInterval(writing);
    }
    const refused = await cluster.cli(standby, ['events', 'subscribe', 'kv*'], 'wrong');
    assert.equal(refused.code, 1);
    assert.match(refused.stderr, /^Error subscribing to events: [^]*Code: 403/);
  });
});
