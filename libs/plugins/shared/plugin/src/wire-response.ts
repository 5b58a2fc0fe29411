import type { Log } from '@coffer/kernel';
import { ERROR_TYPES } from '@coffer/plugin-protocol';
import type { Sent, handled, pluginError } from '@coffer/plugin-protocol';
import { RequestError, isStreamed } from '@coffer/sdk';
import type { JsonObject, RawResponse, Response } from '@coffer/sdk';
import { PluginError, unavailable } from './plugin.ts';
import type { WireResponse } from './plugin.ts';

/** Members that only the core's own paths set. */
const CORE_MEMBERS = ['auth', 'lease', 'wrapInfo', 'mountType', 'wrappedAccessor', 'alsoAtTopLevel'] as const;

/** Headers of a raw response that go out however the mount is tuned, by the members of `data` that carry them. */
const RAW_HEADERS = {
  http_raw_cache_control: 'cache-control',
  http_raw_pragma: 'pragma',
  http_www_authenticate: 'www-authenticate',
} as const;

/**
 * A handler's response without its lease or login; undefined if it has no body.
 *
 * @param earlier the warnings of `context.warn` and of the fields, which are no body by themselves
 * @throws PluginError for what the protocol cannot carry
 */
export function wireResponse(response: Response | undefined, earlier: readonly string[]): WireResponse | undefined {
  const { data, raw, bare, status, headers, secret, login } = response ?? {};
  for (const name of CORE_MEMBERS) if (response?.[name]) unavailable(`response.${name}`);
  if ((raw || bare) && (secret || login)) unavailable('a raw response with a lease or login');
  if (raw) return rawResponse(raw);
  if (bare) return rawResponse({ ...jsonResponse(status ?? 200, data ?? {}), ...(headers && { headers }) });
  const warnings = [...earlier, ...(response?.warnings ?? [])];
  const warnsInBody = Boolean(response?.warnings?.length) || (status === 200 && warnings.length > 0);
  const isEmpty = !data && !secret && !login && !headers && !warnsInBody;
  if (status !== undefined && status !== (isEmpty ? 204 : 200)) unavailable('without response.raw, response.status');
  if (isEmpty) return undefined;
  const text = JSON.stringify(data ?? null);
  refuseReserved(data ?? {});
  return { data: text, warnings, headers: wireHeaders(headers) };
}

/** The data may be a client's own, and must not pass for an error or choose the status and content type. */
function refuseReserved(data: JsonObject): void {
  const names = Object.keys(data).filter((name) => data[name] !== undefined);
  if (names.includes('http_status_code')) unavailable('response data with the key "http_status_code"');
  if (names.includes('error') && names.every((name) => name === 'error' || name === 'data'))
    unavailable('response data with only the key "error"');
}

const jsonResponse = (status: number, body: JsonObject): RawResponse => ({
  status,
  contentType: 'application/json',
  body: `${JSON.stringify(body)}\n`,
});

function rawResponse({ status, contentType, body, headers = {} }: RawResponse): WireResponse {
  if (isStreamed(body)) unavailable('a streamed response');
  const byName = new Map(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));
  const data = {
    http_status_code: status,
    http_content_type: contentType,
    http_raw_body: Buffer.from(body).toString('base64'),
    ...Object.fromEntries(Object.entries(RAW_HEADERS).map(([member, name]) => [member, byName.get(name)])),
  };
  return { data: JSON.stringify(data), headers: wireHeaders(headers) };
}

const wireHeaders = (headers: Response['headers'] = {}): WireResponse['headers'] =>
  Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, { values: [value] }]));

/** What clients may see of an error. The rest is logged. */
export function clientError(error: unknown, log: Log): RequestError {
  if (error instanceof RequestError && error.status < 500) return error;
  log.error('request failed', { error });
  if (error instanceof RequestError) return error;
  return error instanceof PluginError ? new RequestError('internal', error.message) : new RequestError('internal');
}

/** Both servers give its status to the client, and put its text into a list. */
export function wireError({ code, status, message }: RequestError): Sent<typeof pluginError> {
  if (code === 'unsupported-path') return { type: ERROR_TYPES.unsupportedPath, message };
  if (code === 'unsupported-operation') return { type: ERROR_TYPES.unsupportedOperation, message };
  // `failedWith` has made such a list already.
  return {
    type: ERROR_TYPES.coded,
    status,
    message: /^1 error occurred:\n\t\* (.*)\n\n$/s.exec(message)?.[1] ?? message,
  };
}

/**
 * A failure of a client's request, as near to a built-in engine's as the protocol allows. Not for the server's own
 * calls: it takes a raw response for a success, and would not repeat a revocation that failed.
 */
export function clientFailure(error: RequestError): Sent<typeof handled> {
  const { raw, status, clientTexts: errors, data, message } = error;
  if (raw) return { response: rawResponse(raw) };
  if (data !== undefined || errors.length === 0)
    return { response: rawResponse(jsonResponse(status, { errors, data })) };
  // Vault passes on the text of such a response as it is, but with no other status than these.
  const response = { data: JSON.stringify({ error: message }) };
  if (status === 400) return { response, error: { type: ERROR_TYPES.invalidRequest, message: 'invalid request' } };
  if (status === 403) return { response, error: { type: ERROR_TYPES.permissionDenied, message: 'permission denied' } };
  return { error: wireError(error) };
}
