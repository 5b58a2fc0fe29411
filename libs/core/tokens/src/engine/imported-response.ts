import { parseExactJson } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { Response, TokenAuth } from '@coffer/sdk';

interface AuthBody {
  readonly client_token: string;
  readonly accessor: string;
  readonly policies: readonly string[] | null;
  readonly token_policies?: readonly string[] | null;
  readonly identity_policies?: readonly string[] | null;
  readonly metadata: Readonly<Record<string, string>> | null;
  readonly lease_duration: number;
  readonly renewable: boolean;
  readonly entity_id: string;
  readonly token_type: TokenAuth['tokenType'];
  readonly orphan: boolean;
  readonly num_uses?: number;
}

interface ResponseBody {
  readonly lease_id?: string;
  readonly lease_duration?: number;
  readonly renewable?: boolean;
  readonly data?: Readonly<Record<string, unknown>> | null;
  readonly warnings?: readonly string[] | null;
  readonly auth?: AuthBody | null;
  readonly mount_type?: string;
}

const authOf = (auth: AuthBody): TokenAuth => ({
  clientToken: auth.client_token,
  accessor: auth.accessor,
  policies: auth.policies ?? [],
  tokenPolicies: auth.token_policies ?? [],
  ...(auth.identity_policies && { identityPolicies: auth.identity_policies }),
  metadata: auth.metadata,
  ttlSeconds: auth.lease_duration,
  renewable: auth.renewable,
  entityId: auth.entity_id,
  tokenType: auth.token_type,
  orphan: auth.orphan,
  numUses: auth.num_uses ?? 0,
});

function bodyOf(text: string): ResponseBody {
  const problem = 'wrapped_response: expected a JSON object';
  let body: unknown;
  try {
    body = parseExactJson(text);
  } catch {
    // The parser's message may quote the secret.
    throw new RequestError('bad-request', problem);
  }
  if (typeof body !== 'object' || body === null || Array.isArray(body)) throw new RequestError('bad-request', problem);
  return body;
}

/** The response that an HTTP body in Vault's format stands for. @throws RequestError `bad-request` */
export function importedResponse(text: string): Response {
  const { lease_id: id = '', lease_duration: durationSeconds = 0, renewable = false, ...body } = bodyOf(text);
  return {
    ...(body.data && { data: body.data }),
    ...(body.auth && { auth: authOf(body.auth) }),
    ...((id !== '' || durationSeconds > 0) && { lease: { id, durationSeconds, renewable } }),
    warnings: body.warnings ?? [],
    mountType: body.mount_type ?? '',
  };
}
