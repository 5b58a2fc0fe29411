/** Sends the model's requests over HTTP, with a token or a web UI session. */
import { once } from 'node:events';
import { Agent, request as httpRequest } from 'node:http';
import { isList } from './model/rules.mjs';

/**
 * @import {Request} from './model/rules.mjs'
 * @typedef {{status: number, headers: object, bytes: Buffer, text: string, body: any}} Response
 * @typedef {Request & {headers?: object, upload?: Buffer, isEndless?: boolean, from?: string}} HttpRequest
 */

const agent = new Agent({ keepAlive: true, timeout: 4000 });
/** Longer than the server's `max_request_duration`. */
const RESPONSE_TIMEOUT_MS = 120_000;
const METHODS = { create: 'POST', update: 'POST', patch: 'PATCH', delete: 'DELETE', head: 'HEAD' };

/** @type {((path: string, data?: object) => Request)[]} */
export const [read, update, remove, list, scan] = ['read', 'update', 'delete', 'list', 'scan'].map(
  (operation) => (path, data) => ({ operation, path, data }),
);

export class Client {
  /** @param {string} url @param {{token?: string, session?: object}} credential `session` is the headers of one */
  constructor(url, { token, session } = {}) {
    Object.assign(this, { url, token, session });
  }

  /** A path that starts with a slash is outside of the API. @param {HttpRequest} request @returns {Promise<Response>} */
  async send(request) {
    const { operation, path, data = {}, wrap, upload } = request;
    const method = METHODS[operation] ?? 'GET';
    const isJson = !upload && ['POST', 'PATCH'].includes(method);
    const query = new URLSearchParams({ ...(!isJson && data), ...(isList(request) && { [operation]: true }) });
    const prefix = path.startsWith('/') ? '' : `${this.session ? '/ui' : ''}/v1/`;
    const sent = httpRequest(`${this.url}${prefix}${path}${query.size > 0 ? `?${query}` : ''}`, {
      agent,
      method,
      localAddress: request.from,
      headers: {
        'x-coffer-approval': 'check',
        ...(this.token && { 'x-vault-token': this.token }),
        ...(wrap !== undefined && { 'x-vault-wrap-ttl': wrap }),
        ...(method === 'PATCH' && { 'content-type': 'application/merge-patch+json' }),
        ...this.session,
        ...request.headers,
      },
    });
    const timer = setTimeout(() => sent.destroy(new Error(`no response to ${operation} ${path}`)), RESPONSE_TIMEOUT_MS);
    sent.once('close', () => clearTimeout(timer));
    const [response] = await once(sent.end(isJson ? JSON.stringify(data) : upload), 'response');
    sent.on('error', (error) => response.destroy(error));
    const { statusCode: status, headers } = response;
    const chunks = [];
    if (request.isEndless && status === 200) response.destroy();
    else
      await once(
        response.on('data', (chunk) => chunks.push(chunk)),
        'end',
      );
    const bytes = Buffer.concat(chunks);
    const text = bytes.toString();
    return {
      ...{ status, headers, bytes, text },
      get body() {
        return JSON.parse(text || '{}');
      },
    };
  }

  /** @param {HttpRequest} request one that has to succeed @returns {Promise<any>} the body of its response */
  async must(request) {
    const response = await this.send(request);
    if (response.status >= 300) throw new Error(`${request.operation} ${request.path}: ${summaryOf(response)}`);
    return response.body;
  }

  /** @param {string} path @param {object} [data] */
  write(path, data) {
    return this.must(update(path, data));
  }
}

/** @param {Response} response */
export const summaryOf = ({ status, text }) => `${status} ${text.trim().slice(0, 240)}`;

/** How authorization ended. @param {Response} response @returns {'served' | 'mfa' | 'approval' | 'denied'} */
export function outcomeOf({ status, text }) {
  // These two come from handlers.
  if (status !== 403 || /bad token|not belong to a SCIM client/.test(text)) return 'served';
  if (/MFA required|only the active node can validate MFA/.test(text)) return 'mfa';
  return text.includes('managers') ? 'approval' : 'denied';
}
