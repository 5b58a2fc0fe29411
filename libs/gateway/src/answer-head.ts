import type { Rendered } from '@coffer/core-pipeline';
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
