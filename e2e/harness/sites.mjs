/** Clusters of real processes that replicate to each other. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { Cluster, call } from './cluster.mjs';
import { eventually } from './program.mjs';

export const DR = 'sys/replication/dr';

/** A `seal` block. @param {string} key 32 bytes in hex */
export const staticSeal = (key, moreLines = '') =>
  `seal "static" {\n  current_key_id = "1"\n  current_key = "${key}"\n${moreLines}}\n`;

/** A TCP load balancer before the cluster ports of a site, which can be cut and slowed. */
export class Balancer {
  #sockets = new Set();
  #next = 0;
  #isCut = false;
  /** In each direction. */
  delayMs = 0;
  /** Toward the site, on top of `delayMs`. For connections that are opened from now on. */
  inboundDelayMs = 0;

  static async start(cluster) {
    const balancer = new Balancer();
    balancer.server = createServer({ noDelay: true }, (client) => balancer.#pass(client, cluster.nodes));
    await once(balancer.server.listen(0, '127.0.0.1').unref(), 'listening');
    balancer.address = `https://127.0.0.1:${balancer.server.address().port}`;
    return balancer;
  }

  #pass(client, nodes) {
    if (this.#isCut) return void client.destroy();
    const node = connect({ host: '127.0.0.1', port: nodes[this.#next++ % nodes.length].clusterPort, noDelay: true });
    for (const [from, to, extraMs] of [
      [client, node, this.inboundDelayMs],
      [node, client, 0],
    ]) {
      const delayMs = () => this.delayMs + extraMs;
      const later = (step) => (delayMs() === 0 ? step() : setTimeout(step, delayMs()));
      this.#sockets.add(from);
      if (delayMs() === 0) from.pipe(to);
      else from.on('data', (chunk) => later(() => to.write(chunk)));
      from
        .on('error', () => to.destroy())
        .on('close', () => {
          this.#sockets.delete(from);
          later(() => to.end());
        });
    }
  }

  /** Open connections break. */
  cut() {
    this.#isCut = true;
    for (const socket of this.#sockets) socket.destroy();
  }

  heal() {
    this.#isCut = false;
  }

  close() {
    this.cut();
    this.server.close();
  }
}

/** A cluster whose requests go to any node that is up, since a secondary has no node whose health is 200. */
export class Site {
  /**
   * @param {object} options as `Cluster.start`, and:
   * @param {boolean} options.balanced other sites reach it through `balancer`
   * @param {string} options.sealKey 32 bytes in hex: it has auto-unseal
   */
  static async start({ balanced = false, sealKey, settings = '', nodes = 1, ...options } = {}) {
    const site = new Site();
    if (sealKey) settings += staticSeal(sealKey);
    const cluster = await Cluster.start({ nodes, settings, initialise: !sealKey, ...options });
    site.cluster = cluster;
    if (sealKey) {
      const body = { recovery_shares: 1, recovery_threshold: 1 };
      const made = (await call(cluster.nodes[0].url, 'PUT', 'sys/init', { body })).body;
      Object.assign(cluster, { keys: made.recovery_keys_base64, token: made.root_token });
      await cluster.ready();
    }
    if (balanced) site.balancer = await Balancer.start(cluster);
    return site;
  }

  get nodes() {
    return this.cluster.nodes.filter(({ process }) => process.alive);
  }

  request(method, path, body, options = {}) {
    return this.cluster.request(options.node ?? this.nodes[0], method, path, { body, ...options });
  }

  /** A request that has to succeed. @returns {Promise<any>} the body of the response */
  async must(method, path, body, options) {
    const response = await this.request(method, path, body, options);
    assert.ok(response.status < 300, `${path}: ${response.status} ${JSON.stringify(response.body)}`);
    return response.body;
  }

  /** A request that has to fail. */
  async refuses(method, path, body, status, text, options) {
    const response = await this.request(method, path, body, options);
    assert.equal(response.status, status, `${path}: ${JSON.stringify(response.body)}`);
    assert.match(response.body.errors.join(), text);
  }

  async status() {
    return (await this.must('GET', `${DR}/status`, undefined, { token: '' })).data;
  }

  /** Waits for a status. */
  until(what, holds) {
    return eventually(what, async () => {
      const status = await this.status();
      if (!holds(status)) throw new Error(JSON.stringify(status));
      return status;
    });
  }

  /** The Raft leader, also of a secondary. */
  leader() {
    return eventually('a leader', async () => {
      for (const node of this.nodes) if ((await call(node.url, 'GET', 'sys/leader')).body.is_self) return node;
    });
  }

  /** Kills all nodes. */
  async kill() {
    await Promise.all(this.nodes.map((node) => this.cluster.kill(node)));
  }

  /** Starts and unseals the nodes that are down. */
  async restart() {
    const down = this.cluster.nodes.filter(({ process }) => !process.alive);
    await Promise.all(down.map((node) => this.cluster.restart(node)));
    await this.leader();
  }

  async stop() {
    this.balancer?.close();
    await this.cluster.stop();
  }
}

/** @returns an activation token */
export async function invite(primary, id, fields = {}) {
  await primary.must('POST', `${DR}/primary/enable`, { primary_cluster_addr: primary.balancer?.address });
  return (await primary.must('POST', `${DR}/primary/secondary-token`, { id, ...fields })).wrap_info.token;
}

/** Makes a site the secondary of another, and waits for its copy. From then on it has the primary's root token. */
export async function link(primary, secondary, id, fields = {}) {
  const token = fields.token ?? (await invite(primary, id));
  await secondary.must('POST', `${DR}/secondary/enable`, {
    token,
    cluster_addr: secondary.balancer?.address,
    ...fields,
  });
  secondary.cluster.token = primary.cluster.token;
  await caughtUp(primary, secondary);
}

/** Waits until the secondary has all that the primary has now, and the primary knows it. */
export async function caughtUp(primary, secondary) {
  const { last_wal: wal } = await primary.until('a primary', ({ mode }) => mode === 'primary');
  const isThere = (status) => status.state === 'stream-wals' && status.last_remote_wal >= wal;
  const { secondary_id: id } = await secondary.until('the secondary has caught up', isThere);
  await primary.until('the primary knows it', ({ secondaries }) =>
    secondaries.some(
      (peer) => peer.node_id === id && peer.connection_status === 'connected' && peer.last_remote_wal >= wal,
    ),
  );
}

/** A planned switchover. */
export async function switchOver(from, to) {
  const { data } = await from.must('POST', `${DR}/primary/demote`);
  assert.equal(data.handed_over, true);
  assert.equal((await to.must('POST', `${DR}/secondary/promote`)).data.lossless, true);
}

/** Asserts that both sites have the same hash. */
export async function assertEqualCopy(secondary) {
  const { data } = await secondary.must('POST', `${DR}/secondary/merkle-check`);
  assert.equal(data.corrupted_merkle_tree, false);
  assert.match(data.merkle_root, /^[0-9a-f]{64}$/);
  return data.merkle_root;
}

/** A metric of a site's leader, by its name in Prometheus without `vault_`; 0 if it is not there. */
export async function metric(site, name) {
  const text = await site.must('GET', 'sys/metrics?format=prometheus', undefined, { node: await site.leader() });
  return Number(new RegExp(`^vault_${name}(?:\\{.*\\})? (\\S+)$`, 'm').exec(text)?.[1] ?? 0);
}

/** How many snapshots of a primary the site has installed. */
export const snapshotsOf = (site) =>
  site.cluster.logs(1e8).match(/installed a snapshot from the DR primary/g)?.length ?? 0;
