/** Requests to servers, for tests. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { text } from 'node:stream/consumers';

/** Idle connections end before servers end them. */
const agent = new Agent({ keepAlive: true, timeout: 4000 });
const tlsAgent = new TlsAgent({ keepAlive: true, timeout: 4000 });

/**
 * One request. Not by `fetch`, which takes several times as much of the processor that the servers share.
 *
 * @returns {Promise<{status: number, body: any, headers: Headers}>}
 */
export async function call(url, method, path, { token, body, ca, headers = {}, timeoutMs = 60_000 } = {}) {
  const signal = AbortSignal.timeout(timeoutMs);
  const type = body === undefined ? {} : { 'Content-Type': 'application/json' };
  const sent = request(`${url}/v1/${path}`, {
    method,
    ...(url.startsWith('https:') ? { agent: tlsAgent, ca } : { agent }),
    signal,
    headers: { ...type, ...(token ? { 'X-Vault-Token': token } : {}), ...headers },
  });
  try {
    const answered = once(sent, 'response');
    sent.end(body === undefined ? undefined : JSON.stringify(body));
    const [response] = await answered;
    const whole = await text(response);
    let parsed;
    try {
      parsed = whole === '' ? undefined : JSON.parse(whole);
    } catch {
      parsed = whole;
    }
    const told = response.headersDistinct;
    return {
      status: response.statusCode,
      body: parsed,
      get headers() {
        return new Headers(Object.entries(told).flatMap(([name, values]) => values.map((value) => [name, value])));
      },
    };
  } catch (error) {
    if (signal.aborted) throw signal.reason;
    throw new Error(`no answer: ${error.message}`, { cause: error });
  }
}

/** A request that has to succeed. @param {{url: string, token: string}} server @returns {Promise<any>} the body of the answer */
export async function must({ url, token }, method, path, body, options = {}) {
  const answer = await call(url, method, path, { token, body, ...options });
  assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer)}`);
  return answer.body;
}

/** @returns {string[]} the warnings of a response: those of its body or, without one, of its header */
export function warningsOf({ body, headers }) {
  const inHeader = headers.get('x-coffer-warning')?.split(' | ').map(decodeURIComponent);
  return body?.warnings ?? inHeader ?? [];
}

/** As `must`. @returns {Promise<string[]>} the warnings of the response */
export async function warningsFrom({ url, token }, method, path, body, options = {}) {
  const response = await call(url, method, path, { token, body, ...options });
  assert.ok(response.status < 300, `${path}: ${JSON.stringify(response)}`);
  return warningsOf(response);
}
