/** Requests to the nodes of a site in turn. As real clients do, it repeats a request whose outcome is unknown. */
import { runCommand } from './command-line.mjs';
import { ensure } from './violation.mjs';
import { SECOND } from './world/clock.mjs';

/** Longer than a failover. A request that still fails then waits for the operator to end all disturbances. */
const PATIENCE_MS = 15 * SECOND;
const DEADLINE_MS = 60 * SECOND;
/** The standbys report their free space with a delay. */
const SPACE_ATTEMPTS = 10;
const NO_RESPONSE = 599;
export const DISK_FULL = 507;

/**
 * @typedef {object} Response
 * @property {number} status
 * @property {any} body
 * @property {boolean} isRepeated an earlier attempt may have taken effect
 *
 * @typedef {object} Options
 * @property {string} [token] empty for none
 * @property {Record<string, string>} [headers]
 * @property {string} [needs] an outside system. While it fails, so may the request
 * @property {boolean} [mayBeLimited] 429 is a valid response
 */

/** @param {{status: number, body: unknown}} response */
export const describeResponse = ({ status, body }) => `${status} ${JSON.stringify(body) ?? ''}`.slice(0, 1500);

/** @param {Response} response */
export const isSuccess = ({ status }) => status < 300;

/** What an action returns if Coffer has rejected it, and may have been right to. */
export const REJECTED = 'rejected';

/** @param {Response} response @returns {typeof REJECTED | undefined} the outcome of an action that ends with it */
export const outcomeOf = (response) => (isSuccess(response) ? undefined : REJECTED);

/** For a write that is rejected when it is repeated. @param {Response} response */
export const tookEffect = (response) => isSuccess(response) || response.isRepeated;

export const isLockedResponse = (response) => response.status === 503 && /\blocked\b/.test(describeResponse(response));

export class Client {
  /** Selects the node of the next request. */
  turn = 0;

  /** @param {import('./world/world.mjs').World} world @param {string} namespace @param {string} [token] the default */
  constructor(world, namespace, token) {
    Object.assign(this, { world, namespace, token });
  }

  /** @param {Options} [options] @returns {Promise<Response>} */
  async request(method, path, body, { needs, mayBeLimited, ...options } = {}) {
    const { world } = this;
    const startMs = world.clock.monotonicMs();
    let losesResponse = world.losesResponses;
    for (let attempt = 0; ; attempt++) {
      const response = { ...(await this.#send(method, path, body, options)), isRepeated: attempt > 0 };
      const what = `${method} ${this.namespace}/${path}: ${describeResponse(response)}`;
      ensure(response.status !== 429 || mayBeLimited, 'limits', 'request', what);
      if (losesResponse && response.status < 500) {
        losesResponse = false;
        continue;
      }
      if (response.status < 500 || isLockedResponse(response)) return response;
      if (response.status === DISK_FULL && attempt === 0) return response;
      const isCausedOutside = world.outside.failing.has(needs) || [500, 502].includes(response.status);
      if (needs && isCausedOutside && attempt > 0) return response;
      const waitedMs = world.clock.monotonicMs() - startMs;
      ensure(waitedMs < DEADLINE_MS, 'available', `status ${response.status}`, what);
      if (waitedMs > PATIENCE_MS || response.status === DISK_FULL) await world.heal();
      await world.clock.pause(Math.min(50 * 2 ** attempt, 2 * SECOND));
    }
  }

  /** As `request`, for a write that the operator frees disk space for. @returns {Promise<Response>} */
  async insist(method, path, body, options) {
    for (let attempt = 0; ; attempt++) {
      const response = await this.request(method, path, body, options);
      if (response.status !== DISK_FULL || attempt === SPACE_ATTEMPTS) return response;
      await this.world.heal(['fill-disk']);
      await this.world.clock.skip(SECOND);
    }
  }

  /** A valid request, which may fail only under a disturbance or a quota. @returns {Promise<Response>} */
  async attempt(method, path, body, options) {
    const response = await this.request(method, path, body, options);
    this.ensureServed(path, response);
    return response;
  }

  /** @param {string} path @param {Response} response to a valid request */
  ensureServed(path, response) {
    if (this.world.isUndisturbed && response.status !== 429) this.#bodyOf(path, response);
  }

  /** A request that has to succeed. @returns {Promise<any>} the body */
  async must(method, path, body, options) {
    return this.#bodyOf(path, await this.insist(method, path, body, options));
  }

  /** A write that may be rejected when it is repeated, such as a new mount. The checks show whether it took effect. */
  async once(method, path, body, options) {
    const response = await this.insist(method, path, body, options);
    if (!response.isRepeated) this.#bodyOf(path, response);
  }

  async read(path) {
    return (await this.must('GET', path)).data;
  }

  write(path, body, options) {
    return this.must('POST', path, body, options);
  }

  /** Whether a credential is accepted. Any other failure than its rejection is a violation. */
  async accepts(method, path, body, token = '') {
    const response = await this.insist(method, path, body, { token });
    if (response.status === 403 || (response.status === 400 && /invalid|not valid/.test(describeResponse(response))))
      return false;
    this.#bodyOf(path, response);
    return true;
  }

  /** Runs the CLI once. @param {string} line split at spaces @returns {Promise<{code: number, output: string}>} */
  async command(line, token = this.token) {
    const run = () => runCommand(line.split(' '), { url: this.#nextNode().url, namespace: this.namespace, token });
    if (this.world.losesResponses) await run();
    const result = await run();
    this.world.outputs.push({ source: `coffer ${line}`, text: result.output });
    return result;
  }

  /** Runs the CLI until it exits with 0. After a failure, the operator ends all disturbances. */
  async mustCommand(line, token) {
    const { world } = this;
    const startMs = world.clock.monotonicMs();
    for (let attempt = 0; ; attempt++) {
      const { code, output } = await this.command(line, token);
      if (code === 0) return output;
      const isInTime = attempt < 6 || world.clock.monotonicMs() - startMs < PATIENCE_MS;
      ensure(isInTime, 'available', 'command', `coffer ${line} exits with ${code}: ${output}`);
      await world.heal();
      // A former primary that is neither fenced nor revoked may still honor withdrawn access.
      if (attempt > 0) await world.loss?.revokeSite();
      await world.clock.pause(attempt * SECOND);
    }
  }

  #nextNode() {
    const { site, avoidedNodes } = this.world;
    const healthy = site.nodes.filter((node) => !avoidedNodes.has(node));
    if (healthy.length === 0) avoidedNodes.clear();
    const nodes = healthy.length > 0 ? healthy : site.cluster.nodes;
    return nodes[this.turn++ % nodes.length];
  }

  async #send(method, path, body, { token = this.token, headers }) {
    const { world, namespace } = this;
    const node = this.#nextNode();
    // No two requests have the same timestamp.
    world.clock.advance(1);
    const options = { node, token, headers: { ...(namespace && { 'X-Vault-Namespace': namespace }), ...headers } };
    const response = await world.site
      .request(method, path, body, options)
      .catch((error) => ({ status: NO_RESPONSE, body: error.message }));
    if (response.status >= 400)
      world.outputs.push({ source: `the error of ${path}`, text: JSON.stringify(response.body) });
    if (response.status === 503 || response.status === NO_RESPONSE) world.avoidedNodes.add(node);
    return { status: response.status, body: response.body };
  }

  #bodyOf(path, response) {
    ensure(
      isSuccess(response),
      'available',
      `status ${response.status}`,
      `${this.namespace}/${path}: ${describeResponse(response)}`,
    );
    return response.body;
  }
}
