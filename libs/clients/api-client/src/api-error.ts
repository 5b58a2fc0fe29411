import { codesOfErrors } from './response-codes.ts';
import type { ResponseCode } from './response-codes.ts';

/** The request that was refused. */
export interface RefusedRequest {
  readonly method: string;
  readonly url: string;
  readonly status: number;
  readonly namespace?: string | undefined;
  /** Of a redirect that was not followed. */
  readonly location?: string | undefined;
  /** What the server can explain that it was refused: `sys/internal/explain`. */
  readonly denied?: DeniedOperation | undefined;
  /** By default, those that the errors stand for. */
  readonly codes?: readonly ResponseCode[];
}

/** What a policy refused. */
export interface DeniedOperation {
  readonly operation: 'read' | 'list' | 'scan' | 'write' | 'patch' | 'delete';
  /** Within the namespace. */
  readonly path: string;
  /** Where the reason can be asked for, as a flag names it; '' where no flag is needed. */
  readonly namespace: string;
}

/** The server answered with an error. */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  readonly method: string;
  readonly url: string;
  readonly status: number;
  /** For people. Decide by `status` and `has`. */
  readonly errors: readonly string[];
  readonly codes: readonly ResponseCode[];
  /** The whole answer, where it carries more than errors (`data` of a deleted version, warnings). */
  readonly body: ApiResponse | undefined;
  readonly denied: DeniedOperation | undefined;
  readonly location: string | undefined;

  /** @param errors the server's errors, or the whole answer where it was no JSON */
  constructor(request: RefusedRequest, errors: readonly string[] | string, body: ApiResponse | undefined) {
    super(describe(request, errors));
    this.method = request.method;
    this.url = request.url;
    this.status = request.status;
    this.errors = typeof errors === 'string' ? (errors === '' ? [] : [errors]) : errors;
    this.codes = request.codes ?? codesOfErrors(this.errors);
    this.body = body;
    this.denied = request.denied;
    this.location = request.location;
  }

  /** Whether the server gave any of these codes. */
  has(...codes: readonly ResponseCode[]): boolean {
    return codes.some((code) => this.codes.includes(code));
  }

  /** Whether the response has the API's form. That of a proxy or ingress has no body, a page, or other JSON. */
  get isFromServer(): boolean {
    if (this.body) return Array.isArray(this.body.errors) || 'data' in this.body;
    // As in Vault, a PATCH of something missing gets no body.
    return this.method === 'PATCH' && this.status === 404 && this.errors.length === 0;
  }

  /** Whether the server has no such object or route. A proxy's 404 says nothing about them. */
  get isMissing(): boolean {
    return this.status === 404 && this.isFromServer;
  }
}

/** In the form that Vault's clients print. */
function describe({ method, url, status, namespace }: RefusedRequest, errors: readonly string[] | string): string {
  const where = namespace ? `Namespace: ${namespace}\n` : '';
  const raw = typeof errors === 'string';
  const lines = raw ? errors : errors.map((error) => `* ${error}`).join('\n');
  return `Error making API request.\n\n${where}URL: ${method} ${url}\nCode: ${String(status)}. ${raw ? 'Raw Message' : 'Errors'}:\n\n${lines}`;
}

/** The server could not be asked. */
export class ConnectionError extends Error {
  override readonly name = 'ConnectionError';
}

/** An answer in Vault's envelope; endpoints without an envelope are as they are. */
export interface ApiResponse {
  readonly request_id?: string;
  readonly mount_type?: string;
  readonly lease_id?: string;
  readonly lease_duration?: number;
  readonly renewable?: boolean;
  readonly data?: Readonly<Record<string, unknown>> | null;
  readonly warnings?: readonly string[] | null;
  readonly auth?: ApiAuth | null;
  readonly wrap_info?: ApiWrapInfo | null;
  readonly [name: string]: unknown;
}

export interface ApiAuth {
  readonly client_token: string;
  readonly accessor: string;
  readonly policies: readonly string[] | null;
  readonly token_policies: readonly string[] | null;
  readonly identity_policies?: readonly string[] | null;
  readonly metadata: Readonly<Record<string, string>> | null;
  readonly lease_duration: number;
  readonly renewable: boolean;
  readonly entity_id: string;
  readonly orphan: boolean;
  /** There is no token yet: what the login has to show for one. */
  readonly mfa_requirement: ApiMfaRequirement | null;
}

export interface ApiMfaRequirement {
  readonly mfa_request_id: string;
  /** By the names of the rules; one method of each is enough. */
  readonly mfa_constraints: Readonly<Record<string, { readonly any: readonly ApiMfaMethod[] }>>;
}

export interface ApiMfaMethod {
  readonly id: string;
  readonly type: string;
  readonly name?: string;
  readonly uses_passcode: boolean;
  /** The user has no key yet, and can get one now. */
  readonly self_enrollment_enabled?: boolean;
}

export interface ApiWrapInfo {
  readonly token: string;
  readonly accessor: string;
  readonly ttl: number;
  readonly creation_time: string;
  readonly creation_path: string;
  readonly wrapped_accessor?: string;
}
