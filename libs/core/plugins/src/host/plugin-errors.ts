import { jsonObjectIn } from '@coffer/kernel';
import { ERROR_TYPES } from '@coffer/plugin-protocol';
import type { Received, handled, pluginError, response } from '@coffer/plugin-protocol';
import { RequestError, errorsInAList } from '@coffer/sdk';
import type { ErrorCode, JsonObject } from '@coffer/sdk';

type PluginError = Received<typeof pluginError>;

/** A response that is no error, with its data parsed. */
export interface Reply extends Omit<Received<typeof response>, 'data'> {
  readonly data: JsonObject | undefined;
}

const STATUS_BY_TYPE: ReadonlyMap<number, number> = new Map([
  [ERROR_TYPES.user, 400],
  [ERROR_TYPES.badRequest, 400],
  [ERROR_TYPES.invalidRequest, 400],
  [ERROR_TYPES.permissionDenied, 403],
  [ERROR_TYPES.unsupportedPath, 404],
  [ERROR_TYPES.unsupportedOperation, 405],
]);

/** Errors of the SDK that have no type on the wire. */
const STATUS_BY_MESSAGE: ReadonlyMap<string, number> = new Map([
  ['invalid credentials', 400],
  ['relative paths not supported', 400],
  ['not found', 404],
  ['precondition failed', 412],
  ['rate limit quota exceeded', 429],
  ['lease count quota exceeded', 429],
  ['upstream rate limited', 502],
]);

const CODES: ReadonlyMap<number, ErrorCode> = new Map([
  [400, 'bad-request'],
  [403, 'permission-denied'],
  [404, 'unsupported-path'],
  [405, 'unsupported-operation'],
  [412, 'precondition-failed'],
  [429, 'quota-exceeded'],
  [500, 'internal'],
]);

function statusOf({ type, message, status }: PluginError): number | undefined {
  if (type === ERROR_TYPES.coded) return status >= 400 && status <= 599 ? status : undefined;
  // The error of a storage call, which the plugin may have wrapped.
  if (message.includes('tenant quota exceeded')) return 429;
  return STATUS_BY_TYPE.get(type) ?? STATUS_BY_MESSAGE.get(message);
}

function withStatus(status: number, text: string, data?: JsonObject): RequestError {
  const more = data && { data };
  const code = CODES.get(status);
  if (code) return new RequestError(code, text, more);
  const raw = { status, contentType: 'application/json', body: `${JSON.stringify({ errors: [text], ...more })}\n` };
  return new RequestError(status < 500 ? 'bad-request' : 'internal', text, { raw });
}

/** With the status and the text that Vault's clients get. @param isOpen the path needs no token */
export const requestErrorOf = (error: PluginError, isOpen = false): RequestError =>
  withStatus(statusOf(error) ?? 500, isOpen ? error.message : errorsInAList([error.message]));

/** For a response that breaks the protocol. */
export const malformed = (what: string): RequestError =>
  new RequestError('internal', `the plugin's response is invalid: ${what}`);

/** A plugin rejects by an error, by a response whose data is `{"error": …}`, or by both. @throws RequestError */
export function replyOf({ response, error }: Received<typeof handled>, isOpen = false): Reply | undefined {
  const isNull = !response || response.data === '' || response.data === 'null';
  const data = isNull ? undefined : jsonObjectIn(response.data);
  if (!isNull && !data) throw malformed('its data is no JSON object');
  const { error: text, data: details, ...others } = data ?? {};
  if (typeof text === 'string' && Object.keys(others).length === 0)
    throw withStatus((error && statusOf(error)) ?? 400, text, (details ?? undefined) as JsonObject | undefined);
  if (error) throw requestErrorOf(error, isOpen);
  return response && { ...response, data };
}
