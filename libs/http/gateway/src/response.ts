import type { Rendered } from '@coffer/core-pipeline';
import { SMALL_BYTES } from './limits/body-budget.ts';
import { STRICT_TRANSPORT } from './response/response-headers.ts';
import type { ResponseHeaders } from './response/response-headers.ts';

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
 * A body in the form in which it waits for its client. A socket keeps a text that is not ASCII beside its bytes, and
 * one wide letter makes all others take two bytes: three times what is counted. So a long one becomes bytes first.
 */
export function compactBody<Other>(body: string | Other): string | Uint8Array | Other {
  if (typeof body !== 'string' || body.length * 2 <= SMALL_BYTES) return body;
  return Buffer.byteLength(body) === body.length ? body : Buffer.from(body);
}

interface StatusLabels {
  readonly code: string;
  /** `2xx` and the like. */
  readonly type: string;
}

const known = new Map<number, StatusLabels>();

/** The labels of answers with a status, made once for each. */
export function statusLabels(status: number): StatusLabels {
  let labels = known.get(status);
  if (!labels) known.set(status, (labels = { code: String(status), type: `${String(Math.floor(status / 100))}xx` }));
  return labels;
}

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&#34;',
  "'": '&#39;',
};

/** As Go's server sends a client on: who asked with GET gets a link as well. */
export function redirectTo(location: string, method: string): Rendered {
  const headers = { location, 'cache-control': 'no-store' };
  if (method !== 'GET') return { status: 307, headers, body: undefined };
  const link = location.replace(/[&<>"']/g, (sign) => ENTITIES[sign] ?? sign);
  const body = `<a href="${link}">Temporary Redirect</a>.\n\n`;
  return { status: 307, headers: { ...headers, 'content-type': 'text/html; charset=utf-8' }, body };
}
