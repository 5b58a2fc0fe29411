/** Sends requests, and notes each answer that no input may get. */
import { must } from '../../harness/call.mjs';

const TYPES = new Map([
  ['ocsp', 'application/ocsp-request'],
  ['simpleenroll', 'application/pkcs10'],
]);

/** @typedef {ReturnType<typeof askerOf>} Asker */

/** @param {{url: string, token: string}} server @param {(kind: string, shown: string) => void} surprised */
export function askerOf(server, surprised) {
  const { url, token } = server;
  const statuses = [];
  /** @param body bytes as they are, or a value for JSON */
  async function ask(method, path, body) {
    const isRaw = Buffer.isBuffer(body);
    const type = TYPES.get(path.split('/').at(-1)) ?? 'application/json';
    const answer = await fetch(`${url}/v1/${path}`, {
      method,
      headers: { 'x-vault-token': token, 'content-type': type },
      body: isRaw ? body : JSON.stringify(body),
      redirect: 'manual',
      // For a server that hangs; what is slow is no failure here.
      signal: AbortSignal.timeout(240_000),
    });
    const text = await answer.text();
    statuses.push(answer.status);
    // Vault says 500 to some mistakes of clients, with a text that names them.
    const isNamed = answer.status === 500 && text.includes('1 error occurred');
    if ((answer.status >= 500 && !isNamed) || (!answer.ok && /\.[jt]s:\d+|RangeError|TypeError/.test(text))) {
      const sent = isRaw ? body.toString('base64') : JSON.stringify(body);
      surprised(`${answer.status} ${text.slice(0, 60).trim()}`, `${method} ${path} ${sent?.slice(0, 8000)}\n${text}`);
    }
    const told = text !== '' && answer.headers.get('content-type')?.includes('json') ? JSON.parse(text) : {};
    return { isTaken: answer.ok, body: told, data: told.data, headers: Object.fromEntries(answer.headers) };
  }
  /** In the place of what was there. */
  async function mount(path, type) {
    await must(server, 'DELETE', `sys/mounts/${path}`, undefined, { timeoutMs: 240_000 });
    await must(server, 'POST', `sys/mounts/${path}`, { type });
  }
  return {
    url,
    statuses,
    ask,
    mount,
    must: (method, path, body) => must(server, method, path, body, { timeoutMs: 240_000 }),
  };
}
