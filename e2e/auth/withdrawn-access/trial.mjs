import assert from 'node:assert/strict';
import { call } from '../../harness/cluster.mjs';

/** The policies of a new grant. Only `app` allows anything. */
export const POLICIES = ['app', 'second'];

/** Sends requests to one node, in one namespace. They have the root token unless they name another. */
export class Client {
  /** @param {string} namespace empty, or a path that ends with a slash */
  constructor(node, token, namespace) {
    Object.assign(this, { node, token, namespace });
  }

  ask(method, path, options) {
    return call(this.node.url, method, this.namespace + path, { token: this.token, ...options });
  }

  async must(method, path, options) {
    const { status, body } = await this.ask(method, path, options);
    assert.ok(status < 300, `${method} ${path}: ${status} ${JSON.stringify(body)}`);
    return body;
  }

  write(path, body = {}, token = this.token) {
    return this.must('POST', path, { body, token });
  }
}

/** One user or role on a mount of its own. The seed decides its namespace, its node and the spellings of its name. */
export class Trial extends Client {
  #random;
  #ignoresCase = false;

  /** @param {{id: string, type: string, method: object}} subject `id` is unique; `method` is one of `METHODS` */
  constructor(site, random, { id, type, method }) {
    super(random.pick(site.nodes), site.token, random.pick(site.namespaces));
    Object.assign(this, { site, providers: site.providers, id, type, method });
    this.#random = random;
    this.mount = method.isAlwaysEnabled ? `auth/${type}` : `auth/${id}`;
    this.name = method.isNameExact ? method.name : this.#withCapitals(method.name ?? id);
  }

  toString() {
    return `${this.namespace}${this.mount}/${this.method.folder}/${this.name} at ${this.node.id}`;
  }

  #withCapitals(name) {
    if (this.#random.chance(300)) return name.toLowerCase();
    return name.replace(/[a-z]/gi, (letter) => this.#random.pick([letter.toLowerCase(), letter.toUpperCase()]));
  }

  /** Draws one of the spellings that reach the grant. */
  spelling() {
    return this.#ignoresCase ? this.#withCapitals(this.name) : this.name;
  }

  grantPath() {
    return `${this.mount}/${this.method.folder}/${this.spelling()}`;
  }

  /** Sends the next requests to a node that is drawn again. */
  drawNode() {
    this.node = this.#random.pick(this.site.nodes);
  }

  /** Sends a request without a token to a path of the mount. */
  send(path, body) {
    return this.write(`${this.mount}/${path}`, body, '');
  }

  async enable() {
    const { isAlwaysEnabled, config, configPath = 'config' } = this.method;
    if (!isAlwaysEnabled) await this.write(`sys/${this.mount}`, { type: this.type });
    if (config) await this.write(`${this.mount}/${configPath}`, await config(this));
  }

  async createGrant() {
    await this.writeGrant(POLICIES);
    const swapped = this.name.replace(/[a-z]/gi, (letter) =>
      letter < 'a' ? letter.toLowerCase() : letter.toUpperCase(),
    );
    const { status } = await this.ask('GET', `${this.mount}/${this.method.folder}/${swapped}`);
    this.#ignoresCase = status === 200;
    await this.method.prepare?.(this);
  }

  writeGrant(policies) {
    const { record, policiesField = 'token_policies' } = this.method;
    return this.write(this.grantPath(), { ...record?.(this), [policiesField]: policies.join() });
  }

  /** @param {'service' | 'batch'} tokenType @returns the `auth` of the response */
  async logIn(tokenType) {
    if (!this.method.isAlwaysEnabled) await this.write(`sys/${this.mount}/tune`, { token_type: tokenType });
    const body = await this.method.logIn(this, tokenType);
    assert.equal(body.auth?.token_type, tokenType, JSON.stringify(body));
    return body.auth;
  }
}
