/** Requests to the nodes of a site in turn. A request whose outcome is unknown is repeated. */
import { Hopeless, eventually } from '../harness/program.mjs';
import { ensure } from './violation.mjs';

/** A strict primary without a secondary has declined to acknowledge a request, which may still have taken effect. */
export class Unconfirmed extends Hopeless {}

/** @param {{status: number, body: unknown}} response */
export const describeResponse = ({ status, body }) => `${status} ${JSON.stringify(body) ?? ''}`;

export const isLockedResponse = (response) => response.status === 503 && /\blocked\b/.test(describeResponse(response));

let turn = 0;

export class Client {
  /**
   * @param {import('../harness/sites.mjs').Site} site
   * @param {{namespace?: string, mayBeUnconfirmed?: boolean}} options
   */
  constructor(site, { namespace = '', mayBeUnconfirmed = false } = {}) {
    Object.assign(this, { site, namespace, mayBeUnconfirmed });
  }

  /** @returns {Promise<{status: number, body: any, isRepeated: boolean}>} @throws Unconfirmed */
  request(method, path, body, options = {}) {
    const { site, namespace } = this;
    let attempts = 0;
    return eventually(`${method} ${namespace}/${path} on site ${site.name}`, async () => {
      const isRepeated = attempts++ > 0;
      const node = site.nodes[turn++ % site.nodes.length];
      const headers = namespace ? { 'X-Vault-Namespace': namespace } : {};
      const response = await site.request(method, path, body, { node, headers, ...options });
      if (response.status < 500 || isLockedResponse(response))
        return { status: response.status, body: response.body, isRepeated };
      const text = describeResponse(response);
      throw this.mayBeUnconfirmed && /no DR secondary/.test(text) ? new Unconfirmed(text) : new Error(text);
    });
  }

  /** A request that has to succeed. @returns {Promise<any>} the body */
  async must(method, path, body, options) {
    return this.#bodyOf(path, await this.request(method, path, body, options));
  }

  /** A write that may be rejected when it is repeated, such as a new mount. The checks show whether it took effect. */
  async once(method, path, body, options) {
    const response = await this.request(method, path, body, options);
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
    const response = await this.request(method, path, body, { token });
    if (response.status === 403 || (response.status === 400 && /invalid|not valid/.test(describeResponse(response))))
      return false;
    this.#bodyOf(path, response);
    return true;
  }

  #bodyOf(path, response) {
    ensure(
      response.status < 300,
      'valid requests succeed',
      `${this.namespace}/${path} on site ${this.site.name}: ${describeResponse(response)}`,
    );
    return response.body;
  }
}
