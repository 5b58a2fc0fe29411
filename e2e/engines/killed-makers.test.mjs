/**
 * While engines make and remove users in services outside, the active node is killed, the way to the services is cut, or the services
 * fail: no user without a lease, no lease without a user. Each blow hits the engines of all services at once.
 *
 * `COFFER_KILLS=100 COFFER_SERVICES=redis,rabbitmq` makes it longer, or tries some services alone.
 */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { eventually, pause } from '../harness/program.mjs';
import { openWay } from '../storage/way.mjs';
import { SERVICES } from './outside-services.mjs';

const { COFFER_KILLS, COFFER_SERVICES } = process.env;
const KILLS = Number(COFFER_KILLS ?? 6);
const names = COFFER_SERVICES?.split(',') ?? Object.keys(SERVICES);
/** From the moment in which another node leads, or the service is back. Beside other tests all takes longer. */
const SETTLED_MS = COFFER_KILLS ? 10_000 : 60_000;
/** Requests of before may still have effects. */
const LATE_MS = 600;
/** A service is away for so long. */
const AWAY_MS = 300;
const ROLES = ['quickly', 'slowly'];

let cluster;
const mounts = [];

async function write(path, body) {
  const answer = await cluster.request(await cluster.active(), 'POST', path, { body });
  assert.ok(answer.status < 300, `${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
}

/** The engine of one service, and what its clients were given. */
class Maker {
  /** Users by their leases. */
  #given = new Map();
  longestMs = 0;
  /** How often something was to be settled. */
  unsettled = 0;

  constructor(name, service, way) {
    Object.assign(this, { name, service, way });
  }

  /** @returns {Promise<unknown>[]} what clients wait for: new users, and the end of those of the last time */
  ask(node, role) {
    const { method = 'GET', body } = this.service.creds ?? {};
    const options = { timeoutMs: 20_000 };
    const made = Array.from({ length: 3 }, async () => {
      const answer = await cluster.request(node, method, `${this.name}/creds/${role}`, { ...options, body });
      if (answer.status === 200) this.#given.set(answer.body.lease_id, answer.body);
    });
    const ended = [...this.#given.keys()].slice(0, 3).map((lease) => {
      this.#given.delete(lease);
      return cluster.request(node, 'PUT', 'sys/leases/revoke', { ...options, body: { lease_id: lease } });
    });
    // They may fail: what matters is what is left.
    return [...made, ...ended].map((each) => each.catch(() => undefined));
  }

  async users() {
    return (await Promise.all(ROLES.map((role) => this.service.users(role)))).flat();
  }

  async leases() {
    const lists = ROLES.map(async (role) => {
      const path = `${this.name}/creds/${role}`;
      const { status, body } = await cluster.request(await cluster.active(), 'LIST', `sys/leases/lookup/${path}`);
      assert.ok(status === 200 || status === 404, `leases: ${status}`);
      return (body.data?.keys ?? []).map((key) => `${path}/${key}`);
    });
    return (await Promise.all(lists)).flat();
  }

  /** @param {number} backMs when all was back */
  async settle(backMs, what) {
    let seen;
    const isSettled = async () => {
      seen = { users: await this.users(), leases: await this.leases() };
      if (seen.users.length === seen.leases.length) return true;
      this.unsettled++;
      return false;
    };
    await eventually('as many users as leases', isSettled, SETTLED_MS - (Date.now() - backMs)).catch((error) =>
      assert.fail(`${this.name}, ${what}: ${error.message}: ${JSON.stringify(seen)}${cluster.logs(3000)}`),
    );
    this.longestMs = Math.max(this.longestMs, Date.now() - backMs);
    for (const [lease, answer] of this.#given) {
      assert.ok(seen.leases.includes(lease), `${this.name}, ${what}: a lease that was given out is gone`);
      assert.ok(seen.users.includes(this.service.nameIn(answer)), `${this.name}, ${what}: a user given out is gone`);
    }
  }
}

/** Each ends when all is back. */
const BLOWS = {
  async 'a killed node'() {
    const active = await cluster.active();
    await cluster.kill(active);
    await eventually('another active node', async () => (await cluster.active()) !== active);
    return () => cluster.restart(active);
  },
  async 'a cut way'() {
    for (const { way } of mounts) way.cut();
    await pause(AWAY_MS);
    for (const { way } of mounts) way.mend();
  },
  async 'a failed service'() {
    await Promise.all(mounts.map(({ service }) => service.fail()));
    await pause(AWAY_MS);
    await Promise.all(mounts.map(({ service }) => service.comeBack()));
  },
};

before(async () => {
  cluster = await Cluster.start({ nodes: 3 });
  for (const name of names) {
    const service = await SERVICES[name]();
    const way = await openWay(service.port);
    mounts.push(new Maker(name, service, way));
    await write(`sys/mounts/${name}`, { type: service.type });
    for (const [path, body] of Object.entries(service.writes(way.port))) await write(`${name}/${path}`, body);
    for (const role of ROLES)
      for (const [path, body] of Object.entries(service.role(role, role === 'slowly')))
        await write(`${name}/${path}`, body);
  }
});

after(async () => {
  await cluster?.stop();
  for (const { service, way } of mounts) {
    way.close();
    await service.stop();
  }
});

it(`users have a lease each, and each lease a user, after ${KILLS} blows: ${names.join(', ')}`, async () => {
  for (let number = 0; number < KILLS; number++) {
    const kinds = Object.keys(BLOWS);
    const blow = kinds[number % kinds.length];
    const [standby] = await cluster.standbys();
    // Users that take their time may not be there yet; of others the lease may not be.
    const role = ROLES[Math.floor(number / kinds.length) % ROLES.length];
    const asked = mounts.flatMap((mount) => mount.ask(standby, role));
    await pause((37 * number) % 400);
    const mend = await BLOWS[blow]();
    const backMs = Date.now();
    await Promise.all(asked);
    await pause(Math.max(0, LATE_MS - (Date.now() - backMs)));
    await Promise.all(mounts.map((mount) => mount.settle(backMs, `${blow} (${number})`)));
    await mend?.();
    await cluster.ready();
  }
  for (const mount of mounts) {
    const { name, longestMs, unsettled } = mount;
    console.log(
      `${name}: ${KILLS} blows, settled after ${longestMs} ms at most; ${unsettled} looks found something left`,
    );
    await write(`sys/leases/revoke-prefix/${name}/creds`, {});
    assert.deepEqual(await mount.users(), [], `${name}: users are left when all leases are gone`);
  }
});
