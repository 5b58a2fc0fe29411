import { parseExact } from '@coffer/secret-files';
import { ApiError } from '../../api/api-error.ts';
import { callText } from '../../api/call.ts';
import { namespace, pageUrl } from '../../api/namespace.ts';
import type { Responses } from '@coffer/api-types';
import type { Values } from '../../secrets/store.ts';
import { required } from '../../api/required.ts';

/** A link that opens a wrapped response once. */
export interface OneTimeLink {
  readonly url: string;
  readonly token: string;
  readonly expiresMs: number;
}

/** What a wrapping token reveals without being used up. */
export interface WrappingInfo {
  readonly path: string;
  readonly expiresMs: number;
}

/** The path that wraps the caller's own data. */
export const WRAP_PATH = 'sys/wrapping/wrap';

/** Wraps values. The token goes into the link's fragment, which browsers send to no server. @throws ApiError */
export async function createLink(values: Values, ttl: string): Promise<OneTimeLink> {
  const text = await callText('POST', WRAP_PATH, {
    body: values,
    headers: { 'x-vault-wrap-ttl': ttl },
    isWrapped: true,
  });
  const info = required(JSON.parse(text) as NonNullable<Responses['POST sys/wrapping/wrap']>, 'wrap_info');

  return {
    url: `${location.origin}${pageUrl(namespace(), 'unwrap')}#${info.token}`,
    token: info.token,
    expiresMs: Date.parse(info.creation_time) + info.ttl * 1000,
  };
}

const INVALID =
  'The link or token was already used, has expired or is incomplete. If you did not use it, tell the sender: ' +
  'somebody else may have the secret';

/** The wrapping token is the only credential: the recipient needs no session. */
async function post(action: 'lookup' | 'unwrap', token: string): Promise<unknown> {
  if (!/^[!-~]+$/.test(token)) throw new ApiError(400, INVALID);
  try {
    const text = await callText('POST', `sys/wrapping/${action}`, {
      session: 'none',
      headers: { 'x-vault-token': token },
    });
    return text === '' ? {} : parseExact(text);
  } catch (error) {
    // An unwrap has other reasons for a 400, such as a missing approval.
    throw action === 'lookup' && error instanceof ApiError && error.status === 400 ? new ApiError(400, INVALID) : error;
  }
}

/** Does not use the token up. @throws ApiError */
export async function lookUpWrapping(token: string): Promise<WrappingInfo> {
  const { data } = (await post('lookup', token)) as Responses['POST sys/wrapping/lookup'];
  return { path: data.creation_path, expiresMs: Date.parse(data.creation_time) + data.creation_ttl * 1000 };
}

/** Uses the token up. @returns the response's data, with its token or lease ID if it has one @throws ApiError */
export async function unwrap(token: string): Promise<Values> {
  const response = (await post('unwrap', token)) as {
    data?: Values | null;
    auth?: Values | null;
    lease_id?: string;
  };
  return { ...response.data, ...response.auth, ...(response.lease_id ? { lease_id: response.lease_id } : {}) };
}
