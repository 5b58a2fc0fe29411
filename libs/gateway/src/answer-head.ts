import { STATUS_CODES, validateHeaderName, validateHeaderValue } from 'node:http';
import type { Rendered } from '@coffer/core-pipeline';
import { httpDate } from './http-date.ts';
import { STRICT_TRANSPORT } from './response-headers.ts';
import type { ResponseHeaders } from './response-headers.ts';

/**
 * The headers of an answer but for its length: names and values in turn.
 *
 * @param namespace the request's `X-Vault-Namespace`
 * @param more count where neither the answer nor the listener has the name
 */
export function answerHeaders(
  rendered: Rendered,
  namespace: unknown,
  ofListener: ResponseHeaders | undefined,
  more?: Rendered['headers'],
): string[] {
  const headers: string[] = [];
  const own = ofListener?.of(rendered.status);
  for (const name in more) if (!own?.has(name) && !(name in rendered.headers)) headers.push(name, more[name] as string);
  if (!own?.has(STRICT_TRANSPORT.name)) headers.push(STRICT_TRANSPORT.name, STRICT_TRANSPORT.value);
  if (typeof namespace === 'string' && namespace !== '') headers.push('x-vault-namespace', namespace);
  for (const name in rendered.headers)
    if (!own?.has(name.toLowerCase())) headers.push(name, rendered.headers[name] as string);
  if (own) for (const [name, value] of own) headers.push(name, value);
  return headers;
}

/**
 * The status line and a line for each header, as `node:http` writes them.
 *
 * @throws TypeError for names and values that it would not send either
 */
export function headBeginning(status: number, headers: readonly string[]): string {
  let text = `HTTP/1.1 ${String(status)} ${STATUS_CODES[status] ?? 'unknown'}\r\n`;
  for (let at = 0; at < headers.length; at += 2) {
    const [name, value] = [headers[at] as string, headers[at + 1] as string];
    validateHeaderName(name);
    validateHeaderValue(name, value);
    text += `${name}: ${value}\r\n`;
  }
  return text;
}

/**
 * The lines that `node:http` adds behind them.
 *
 * @param keepAliveSeconds that the connection may rest; 0: the client is not told; undefined: it ends
 */
export function connectionLines(nowMs: number, keepAliveSeconds: number | undefined): string {
  const date = `Date: ${httpDate(nowMs)}\r\n`;
  if (keepAliveSeconds === undefined) return `${date}Connection: close\r\n`;
  if (keepAliveSeconds === 0) return `${date}Connection: keep-alive\r\n`;
  return `${date}Connection: keep-alive\r\nKeep-Alive: timeout=${String(keepAliveSeconds)}\r\n`;
}
