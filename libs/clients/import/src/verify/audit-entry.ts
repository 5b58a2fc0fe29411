import { isIP } from 'node:net';
import { isData } from './objects.ts';
import type { Data } from './objects.ts';

/** What an entry of Vault's audit log says of a request. */
export interface AuditEntry {
  readonly id: string;
  readonly isResponse: boolean;
  /** With its namespace. */
  readonly path: string;
  readonly operation: string;
  /** `no-token`: the token was missing or invalid, so that no policy was evaluated. */
  readonly outcome: 'allow' | 'deny' | 'no-token';
  /** The response says that Vault has no such path or operation. */
  readonly isUnsupported: boolean;
  readonly policies: readonly string[];
  readonly entityId: string;
  readonly tokenNamespace: string;
  readonly isBatchToken: boolean;
  readonly displayName: string;
  readonly address: string | undefined;
  readonly wrapTtlSeconds: number | undefined;
  /** Those that the log has in plain text. */
  readonly parameters: Data;
  readonly hashedParameters: readonly string[];
  /** All parameters, as the log has them. */
  readonly data: Data;
  /** The query string, which Vault does not hash. */
  readonly query: Data;
  /** Undefined in the logs of old releases. */
  readonly mount: { readonly type: string; readonly prefix: string; readonly relative_path: string } | undefined;
  /** The response has an error. */
  readonly hasFailed: boolean;
  /** The response has a new token without a use limit. */
  readonly hasUnlimitedToken: boolean;
}

const dataOf = (value: unknown): Data => (isData(value) ? value : {});
const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');
const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** Whether the log has an HMAC in place of the value, or of a part of it. */
export const isHashed = (value: unknown): boolean => JSON.stringify(value).includes('"hmac-sha256:');

function outcomeOf(auth: Data, error: string, isResponse: boolean): AuditEntry['outcome'] {
  const { allowed } = dataOf(auth.policy_results);
  // In a response, an error may also come from the engine, after the request was authorized.
  const isAllowed = isResponse ? (allowed ?? !error.includes('permission denied')) === true : error === '';
  if (isAllowed) return 'allow';
  return auth.policies === undefined || error.includes('invalid token') ? 'no-token' : 'deny';
}

/** The log does not name the token's namespace, but that of the policies which granted the request. */
function tokenNamespaceOf(auth: Data, ofRequest: string): string {
  if (listOf(auth.policies).includes('root')) return '';
  const granting = listOf(dataOf(auth.policy_results).granting_policies).map(dataOf);
  const own = granting.find(({ name }) => listOf(auth.token_policies).includes(name));
  return own ? textOf(own.namespace_path) : ofRequest;
}

function mountOf(request: Data, namespace: string): AuditEntry['mount'] {
  const [type, point, path] = [textOf(request.mount_type), textOf(request.mount_point), textOf(request.path)];
  const prefix = point.startsWith(namespace) ? point.slice(namespace.length) : point;
  if (type === '' || prefix === '' || !`${path}/`.startsWith(prefix)) return undefined;
  return { type, prefix, relative_path: path.slice(prefix.length) };
}

function queryOf(uri: string): Data {
  return uri.includes('?') ? Object.fromEntries(new URLSearchParams(uri.slice(uri.indexOf('?')))) : {};
}

/** @returns an Error, which quotes nothing, for an object that is not an audit entry */
export function parseEntry(entry: Data): AuditEntry | Error {
  const request = dataOf(entry.request);
  const isResponse = entry.type === 'response';
  if ((!isResponse && entry.type !== 'request') || !textOf(request.path) || !textOf(request.operation))
    return new Error('the line is not an audit entry');
  // In the response to a login, `auth` is the new token.
  const auth = isResponse && request.client_token === undefined ? {} : dataOf(entry.auth);
  const error = textOf(entry.error);
  const namespace = textOf(dataOf(request.namespace).path);
  const parameters = Object.entries(dataOf(request.data));
  const address = textOf(request.remote_address);
  const { wrap_ttl: wrapTtl } = request;
  const response = dataOf(entry.response);
  return {
    id: textOf(request.id),
    isResponse,
    path: namespace + textOf(request.path),
    operation: request.operation === 'header' ? 'head' : textOf(request.operation),
    outcome: outcomeOf(auth, error, isResponse),
    isUnsupported: /unsupported (path|operation)|no handler for route/.test(error),
    // Coffer must find the policies of the entity and its groups by itself.
    policies: listOf(auth.token_policies ?? (auth.identity_policies ? [] : auth.policies)).map(textOf),
    entityId: textOf(auth.entity_id),
    tokenNamespace: tokenNamespaceOf(auth, namespace),
    isBatchToken: auth.token_type === 'batch',
    displayName: textOf(auth.display_name),
    address: isIP(address) === 0 ? undefined : address,
    wrapTtlSeconds: Number.isSafeInteger(wrapTtl) && Number(wrapTtl) > 0 ? Number(wrapTtl) : undefined,
    parameters: Object.fromEntries(parameters.filter(([, value]) => !isHashed(value))),
    hashedParameters: parameters.filter(([, value]) => isHashed(value)).map(([name]) => name),
    data: dataOf(request.data),
    query: queryOf(textOf(request.request_uri)),
    mount: mountOf(request, namespace),
    // An engine's own error is the only member of the response's data.
    hasFailed: error !== '' || Object.keys(dataOf(response.data)).join() === 'error',
    hasUnlimitedToken: isData(response.auth) && response.auth.num_uses === undefined,
  };
}
