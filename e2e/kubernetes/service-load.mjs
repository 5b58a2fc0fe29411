/**
 * Clients of a service: they write and read secrets, and log in. Each keeps its connection as long as the server does. Any
 * answer but the expected one is a failure, and only a read that crosses the closing of an idle connection is retried.
 */
import assert from 'node:assert/strict';
import { Agent, request } from 'node:http';
import { clientPauseMs } from '../harness/long.mjs';
import { eventually, pause } from '../harness/program.mjs';

const TIMEOUT_MS = 60_000;
/** After a failure, in the place of a client's own rest. */
const FAILURE_REST_MS = 250;
/** A node that shuts down closes connections that have been idle for so long. */
const IDLE_MS = 1000;

/** What each client does, again and again. @type {[name: string, restMs: number, act: (load: ServiceLoad, client: Client, count: number) => Promise<void>][]} */
const CLIENTS = [
  ['writer-1', clientPauseMs(150), write],
  ['writer-2', clientPauseMs(150), write],
  ['reader-1', clientPauseMs(100), read],
  ['reader-2', clientPauseMs(100), read],
  // Its connection rests for most of the time.
  ['reader-3', 1500, read],
  ['login', clientPauseMs(300), logIn],
];

async function write(load, client, count) {
  const name = `${client.name}-${count}`;
  await client.ask('POST', `secret/data/load/${name}`, { data: { name } });
  load.written.push(name);
}

/** The last secret that was written, by whichever client and through whichever pod. */
async function read(load, client) {
  const name = load.written.at(-1);
  if (name === undefined) return;
  const { data } = await client.ask('GET', `secret/data/load/${name}`);
  if (data.data.name !== name) throw new Error(`read ${JSON.stringify(data)}`);
}

async function logIn(load, client) {
  const { auth } = await client.ask('POST', 'auth/approle/login', load.credentials);
  await client.ask('GET', 'auth/token/lookup-self', undefined, auth.client_token);
}

/** One connection at a time. */
class Client {
  // No `maxSockets`: a request that queues behind a closing socket would never learn that `connect` threw.
  #agent = new Agent({ keepAlive: true });
  #lastResponseMs = performance.now();

  constructor(name, proxy, token) {
    Object.assign(this, { name, token });
    this.#agent.createConnection = () => proxy.connect();
  }

  /** @returns the body of a good answer @throws Error with `pod`, where a connection was made */
  async ask(method, path, body, token = this.token) {
    const type = body === undefined ? {} : { 'content-type': 'application/json' };
    const headers = { ...type, ...(token ? { 'x-vault-token': token } : {}) };
    const wasIdle = performance.now() - this.#lastResponseMs >= IDLE_MS;
    let pod;
    let sent;
    try {
      const { status, text } = await new Promise((resolve, reject) => {
        sent = request({ method, path: `/v1/${path}`, agent: this.#agent, headers, timeout: TIMEOUT_MS });
        sent.once('socket', (socket) => ({ pod } = socket));
        sent.once('timeout', () => sent.destroy(new Error('no answer')));
        sent.once('error', reject);
        sent.once('response', (answer) => {
          let heard = '';
          answer.on('data', (data) => (heard += data));
          answer.once('error', reject);
          answer.once('end', () => resolve({ status: answer.statusCode, text: heard }));
        });
        sent.end(body === undefined ? undefined : JSON.stringify(body));
      });
      this.#lastResponseMs = performance.now();
      if (status >= 300) throw new Error(`${status} ${text.trim()}`);
      return text === '' ? undefined : JSON.parse(text);
    } catch (error) {
      // No server can avoid this race, so Go's client retries here, too.
      if (method === 'GET' && wasIdle && sent?.reusedSocket && error.code === 'ECONNRESET')
        return this.ask(method, path, body, token);
      throw Object.assign(new Error(`${method} ${path.split('/')[0]}: ${error.code ?? error.message}`), { pod });
    }
  }

  close() {
    this.#agent.destroy();
  }
}

/** For logins that cost little: hashes of passwords wait long on a busy machine. @returns what a client logs in with */
async function makeRole(administrator) {
  const role = 'auth/approle/role/load';
  await administrator.ask('POST', 'sys/auth/approle', { type: 'approle' });
  await administrator.ask('POST', role, { token_ttl: '10m' });
  const [{ data: id }, { data: secret }] = [
    await administrator.ask('GET', `${role}/role-id`),
    await administrator.ask('POST', `${role}/secret-id`, {}),
  ];
  return { role_id: id.role_id, secret_id: secret.secret_id };
}

/** Runs from `start` to `stop`. */
export class ServiceLoad {
  /** What went wrong. @type {{reason: string, client: string, pod?: string, atMs: number, tookMs: number}[]} */
  failures = [];
  /** Names of secrets that were acknowledged. */
  written = [];
  /** Good turns of each client. */
  turns = new Map();
  #isWanted = true;
  #running;
  #administrator;

  /**
   * @param {import('./service-proxy.mjs').ServiceProxy} proxy the way to the service
   * @param {string} token of an administrator
   */
  static async start(proxy, token) {
    await eventually('the service leads somewhere', () => Promise.resolve(proxy.pods.length > 0));
    const load = new ServiceLoad();
    const administrator = new Client('administrator', proxy, token);
    load.#administrator = administrator;
    load.credentials = await makeRole(administrator);
    load.#running = Promise.all(CLIENTS.map((client) => load.#run(proxy, token, ...client)));
    await load.goesOn();
    return load;
  }

  async #run(proxy, token, name, restMs, act) {
    const client = new Client(name, proxy, act === logIn ? undefined : token);
    for (let count = 0; this.#isWanted; count++) {
      const startedMs = performance.now();
      try {
        await act(this, client, count);
        this.turns.set(name, (this.turns.get(name) ?? 0) + 1);
        await pause(restMs);
      } catch ({ message, pod }) {
        this.failures.push({
          reason: message,
          client: name,
          pod,
          atMs: startedMs,
          tookMs: performance.now() - startedMs,
        });
        await pause(FAILURE_REST_MS);
      }
    }
    client.close();
  }

  /** Waits until each client has had two more good turns: what it had begun before, and a whole one. */
  async goesOn() {
    const before = new Map(this.turns);
    const isOn = ([name]) => (this.turns.get(name) ?? 0) > (before.get(name) ?? 0) + 1;
    await eventually('all clients go on', async () => {
      if (!CLIENTS.every(isOn)) throw new Error(this.report());
      return true;
    });
  }

  /**
   * Has something happen while the clients go on, before, meanwhile and after.
   *
   * @returns {Promise<ServiceLoad['failures']>} what failed since
   */
  async during(act) {
    await this.goesOn();
    const from = this.failures.length;
    await act();
    await this.goesOn();
    return this.failures.slice(from);
  }

  /** How often what failed, since when and until when, and at which pods. */
  report(failures = this.failures) {
    const groups = Map.groupBy(failures, ({ reason }) => reason);
    const lines = [...groups].map(([reason, some]) => {
      const times = some.map(({ atMs }) => (atMs / 1000).toFixed(1));
      const longest = (Math.max(...some.map(({ tookMs }) => tookMs)) / 1000).toFixed(1);
      const pods = [...new Set(some.map(({ pod }) => pod ?? 'no pod'))].join(', ');
      return `${some.length} × ${reason} (${pods}; from ${times[0]} s to ${times.at(-1)} s, each ${longest} s at most)`;
    });
    const turns = [...this.turns].map(([name, count]) => `${name} ${count}`).join(', ');
    return `${lines.length > 0 ? lines.join('\n') : 'nothing failed'}\ngood turns: ${turns}`;
  }

  assertNone(failures) {
    assert.equal(failures.length, 0, `${failures.length} requests failed:\n${this.report(failures)}`);
  }

  /** That no secret is missing whose writing was acknowledged. */
  async assertAllThere() {
    const written = [...this.written];
    const { data } = await eventually('a list of what is there', () =>
      this.#administrator.ask('LIST', 'secret/metadata/load'),
    );
    const there = new Set(data.keys);
    assert.deepEqual(
      written.filter((name) => !there.has(name)),
      [],
    );
  }

  async stop() {
    this.#isWanted = false;
    await this.#running;
  }
}
