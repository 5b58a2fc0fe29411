import type { IncomingMessage } from 'node:http';

const TOKEN = 'x-vault-token';

/**
 * Undoes Node's joining of repeated `X-Vault-…` headers, which proxies cause by appending their own. As in Vault, the
 * first token counts. Other headers whose values differ stay joined, so a client cannot override a proxy's namespace.
 */
export function collapseRepeatedHeaders(message: IncomingMessage): void {
  const { headers } = message;
  for (const name in headers) {
    if (!name.startsWith('x-vault-') || !headers[name]?.includes(',')) continue;
    const values = message.headersDistinct[name] ?? [];
    headers[name] = name === TOKEN ? values[0] : [...new Set(values)].join(', ');
  }
  if (headers[TOKEN] || headers.authorization === undefined) return;
  delete headers[TOKEN];
  // Node keeps only the first Authorization header, which may be meant for a proxy.
  const bearer = message.headersDistinct.authorization?.find((value) => value.startsWith('Bearer '));
  if (bearer !== undefined && bearer !== headers.authorization) headers[TOKEN] = bearer.slice('Bearer '.length).trim();
}
