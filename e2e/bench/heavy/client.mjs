// The HTTP client of the heavy and the light requests.
import { randomBytes, randomInt } from 'node:crypto';
import { Agent, request } from 'node:https';

export const SECRETS = 100;

export const range = (count) => Array.from({ length: count }, (_, index) => index);
export const pick = (items) => items[randomInt(items.length)];
export const anySecret = () => `secret/data/secret-${randomInt(SECRETS)}`;
export const secretBody = () => ({ data: { key: randomBytes(300).toString('base64') } });
export const tally = (counts, name, more = 1) => void (counts[name] = (counts[name] ?? 0) + more);

/** Never resumes a TLS session, as Vault's Go client does not. */
export const agentOf = (secureContext, more) =>
  new Agent({ secureContext, keepAlive: true, maxCachedSessions: 0, ...more });

/** One request, without retries. Resolves with the body; rejects from status 300 on. */
export function send({ url, agent, token, timeoutMs }, method, path, body) {
  let timer;
  return new Promise((resolve, reject) => {
    const headers = token ? { 'X-Vault-Token': token } : {};
    const fail = (error) => reject(new Error(error.code ?? error.message));
    const sent = request(`${url}/v1/${path}`, { method, headers, agent }, (response) => {
      const chunks = [];
      response.on('data', (chunk) => chunks.push(chunk)).on('error', fail);
      response.on('end', () => {
        const bytes = Buffer.concat(chunks);
        if (response.statusCode < 300) resolve(bytes);
        else reject(new Error(`${response.statusCode} ${bytes.toString('utf8', 0, 140).trim()}`));
      });
    });
    timer = setTimeout(() => sent.destroy(new Error(`no response in ${timeoutMs / 1000} s`)), timeoutMs);
    sent.on('error', fail).end(body && JSON.stringify(body));
  }).finally(() => clearTimeout(timer));
}
