import { validateHeaderName, validateHeaderValue } from 'node:http';
import type { JsonObject, RawResponse, Response } from '@coffer/sdk';
import { malformed } from './plugin-errors.ts';
import type { Reply } from './plugin-errors.ts';

/** Members of `data` that are headers of a raw response. */
const RAW_HEADERS = {
  http_raw_cache_control: 'cache-control',
  http_raw_pragma: 'pragma',
  http_www_authenticate: 'www-authenticate',
} as const;

/** What a client gets of a reply, apart from its lease or login. @throws RequestError */
export function responseOf({ data, redirect, warnings, headers: sent }: Reply): Response {
  const headers = checked(Object.entries(sent).map(([name, header]) => [name, header?.values.join(', ') ?? '']));
  if (redirect !== '')
    return { raw: { status: 307, contentType: 'text/plain', body: '', headers: checked([['location', redirect]]) } };
  if (data && Object.hasOwn(data, 'http_status_code')) return { raw: rawOf(data, headers) };
  return { status: 200, warnings, ...(data && { data }), ...(Object.keys(headers).length > 0 && { headers }) };
}

function rawOf(data: JsonObject, headers: Readonly<Record<string, string>>): RawResponse {
  const { http_status_code: status, http_content_type: contentType = 'application/json', http_raw_body: body } = data;
  if (typeof status !== 'number' || !Number.isInteger(status) || status < 200 || status > 599)
    throw malformed('http_status_code is no HTTP status');
  if (typeof contentType !== 'string') throw malformed('http_content_type is no string');
  const own = Object.entries(RAW_HEADERS).flatMap(([member, name]) => {
    const value = data[member];
    return typeof value === 'string' ? [[name, value] as const] : [];
  });
  checked([['content-type', contentType]]);
  const hasBody = typeof body === 'string' && status !== 204 && status !== 304;
  return { status, contentType, body: hasBody ? bodyOf(body) : '', headers: { ...headers, ...checked(own) } };
}

/** Bytes come as base64 and strings as they are, and nothing says which it is. */
function bodyOf(text: string): string | Uint8Array {
  const bytes = Buffer.from(text, 'base64');
  return bytes.toString('base64') === text ? bytes : text;
}

function checked(headers: readonly (readonly [string, string])[]): Readonly<Record<string, string>> {
  try {
    for (const [name, value] of headers) {
      validateHeaderName(name);
      validateHeaderValue(name, value);
    }
  } catch {
    throw malformed('a header has characters that HTTP does not allow');
  }
  return Object.fromEntries(headers);
}
