import { WARNING_HEADER, formatWarningHeader, parseWarningHeader, whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { describeDemand } from './describe-demand.ts';
import { ErrorWithEtag } from './outcome.ts';
import type { Answered, Outcome, Rendered } from './outcome.ts';
import { errorsInAList, wantsDetails } from '@coffer/sdk';
import type { Detail, ErrorCode, RawResponse, Request, RequestError, Response, TokenAuth } from '@coffer/sdk';
import { jsonLine } from './json-response.ts';

type Asked = Pick<Request, 'id' | 'operation'> & Partial<Pick<Request, 'headers'>>;

/** HTTP forbids a body with these. */
const STATUS_WITHOUT_BODY: ReadonlySet<number> = new Set([204, 304]);

const JSON_HEADERS: Readonly<Record<string, string>> = Object.freeze({
  'cache-control': 'no-store',
  'content-type': 'application/json',
});

/** The response to a read that finds nothing. */
export const NOTHING_FOUND: RawResponse = { status: 404, contentType: 'application/json', body: '{"errors":[]}\n' };

/** 503 that ends by itself, and soon; a sealed node waits for people. */
const WORTH_A_RETRY: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['standby', 'overloaded', 'unavailable', 'in-doubt']);

/** Vault Agent and Vault Proxy log in again when they read the second phrase. Audit entries have the first alone. */
const INVALID_TOKEN: readonly string[] = [errorsInAList(['permission denied', 'invalid token'])];

/** The types of the details of errors whose text says as much. */
const DETAIL_TYPES: Partial<Record<ErrorCode, string>> = {
  'in-doubt': 'outcome-unknown',
  'invalid-token': 'invalid-token',
  'unsupported-path': 'unsupported-path',
  'unsupported-operation': 'unsupported-operation',
  sealed: 'sealed',
  standby: 'no-active-node',
  'gateway-timeout': 'deadline-exceeded',
};

/** Puts an outcome into Vault's envelope. */
export function render(request: Asked, outcome: Outcome & { readonly kind: 'failed' }): Rendered;
export function render(request: Asked, outcome: Outcome): MaybePromise<Rendered>;
export function render(request: Asked, outcome: Outcome): MaybePromise<Rendered> {
  switch (outcome.kind) {
    case 'relayed':
      return outcome.rendered;
    case 'failed': {
      const { error } = outcome;
      if (error.raw) return renderRaw(error.raw);
      // Vault's handlers of PATCH answer "not there" without a body.
      if (request.operation === 'patch' && error.code === 'not-found' && error.clientTexts.length === 0) {
        return { status: error.status, headers: JSON_HEADERS, body: undefined };
      }
      const errors = error.code === 'invalid-token' ? INVALID_TOKEN : error.clientTexts;
      const details = detailsOf(error);
      const body = {
        errors,
        ...(error.data === undefined ? {} : { data: error.data }),
        ...(wantsDetails(request) && { details }),
      };
      const retryAfterSeconds = error.retryAfterSeconds ?? (WORTH_A_RETRY.has(error.code) ? 1 : undefined);
      const headers = {
        ...JSON_HEADERS,
        ...(retryAfterSeconds !== undefined && { 'retry-after': String(retryAfterSeconds) }),
        ...(error instanceof ErrorWithEtag && { 'x-coffer-etag': error.etag }),
      };
      return withCodes({ status: error.status, headers, body: `${JSON.stringify(body)}\n` }, details);
    }
    case 'answered': {
      const { etag } = outcome;
      let rendered = renderAnswer(request, outcome);
      if (etag !== undefined) rendered = withHeader(rendered, 'x-coffer-etag', etag);
      if (!outcome.details && !outcome.response?.details) return rendered;
      return whenReady(rendered, (ready) => withCodes(ready, warningDetailsOf(outcome)));
    }
  }
}

const withHeader = (rendered: MaybePromise<Rendered>, name: string, value: string): MaybePromise<Rendered> =>
  whenReady(rendered, (ready) => ({ ...ready, headers: { ...ready.headers, [name]: value } }));

/** The types of the details go into a header, which leaves Vault's body as it is and reaches responses without one. */
function withCodes(rendered: Rendered, details: readonly Detail[]): Rendered {
  if (details.length === 0) return rendered;
  const codes = new Set(details.map(({ type }) => type));
  return { ...rendered, headers: { ...rendered.headers, 'x-coffer-codes': [...codes].join(',') } };
}

const warningDetailsOf = ({ response, details = [] }: Answered): readonly Detail[] => [
  ...(response?.details ?? []),
  ...details,
];

/** Never the code itself: errors that must look alike, such as a lockout and a wrong password, differ in it. */
function detailsOf({ code, detail }: RequestError): readonly Detail[] {
  if (detail) return [detail];
  const type = DETAIL_TYPES[code];
  return type === undefined ? [] : [{ type }];
}

/** An answer in the protocol's own form. */
const renderRaw = ({ status, contentType, body, headers }: RawResponse): Rendered => ({
  status,
  headers: withHeaders({ 'cache-control': 'no-store', 'content-type': contentType }, headers),
  body,
});

function renderAnswer(request: Asked, outcome: Outcome & { readonly kind: 'answered' }): MaybePromise<Rendered> {
  const { response } = outcome;
  // A queued revocation has no body, unless there is a warning: the access may still work on another site.
  if (response?.raw?.status === 202 && response.raw.body === '' && outcome.warnings.length > 0)
    return renderAnswer(request, { ...outcome, response: { status: 202, details: response.details ?? [] } });
  const bare = renderWithoutEnvelope(request, outcome);
  if (bare) return whenReady(bare, (rendered) => withWarningHeader(rendered, outcome.warnings));
  const status = response?.status ?? 200;
  const headers = headersOf(response);
  return whenReady(jsonLine(envelope(request, outcome)), (body): Rendered =>
    outcome.auth ? { status, headers, body, givesToken: true } : { status, headers, body },
  );
}

/** Undefined for a response that has an envelope. */
function renderWithoutEnvelope({ operation }: Asked, outcome: Answered): MaybePromise<Rendered> | undefined {
  const { response } = outcome;
  if (response?.raw) return renderRaw(response.raw);
  const headers = headersOf(response);
  if (isEmpty(outcome)) {
    if (operation === 'head') return { status: response ? 200 : 404, headers, body: undefined };
    if (operation === 'read' || operation === 'list' || operation === 'scan') return renderRaw(NOTHING_FOUND);
    return { status: 204, headers, body: undefined };
  }
  const status = response?.status ?? 200;
  if (STATUS_WITHOUT_BODY.has(status)) return { status, headers, body: undefined };
  return response?.bare ? whenReady(jsonLine(response.data), (body) => ({ status, headers, body })) : undefined;
}

/** Adds to the warnings that the header has. */
export function withWarningHeader(rendered: Rendered, warnings: readonly string[]): Rendered {
  if (warnings.length === 0) return rendered;
  const value = formatWarningHeader([...parseWarningHeader(rendered.headers[WARNING_HEADER]), ...warnings]);
  return { ...rendered, headers: { ...rendered.headers, [WARNING_HEADER]: value } };
}

/** Whether the handler returned no body. `Answered.warnings` do not count: a warning never changes a status. */
export function isEmpty({ response, auth, demand }: Answered): boolean {
  if (auth || demand) return false;
  if (!response) return true;
  return (
    response.data === undefined &&
    response.wrapInfo === undefined &&
    response.lease === undefined &&
    !response.warnings?.length &&
    response.status === undefined
  );
}

function headersOf(response: Response | undefined): Readonly<Record<string, string>> {
  return withHeaders(JSON_HEADERS, response?.headers);
}

/** These decide where the answer ends: they are for the listener to say. */
const FRAMING: ReadonlySet<string> = new Set(['content-length', 'transfer-encoding', 'connection']);

/** A handler's own headers take the place of the usual ones, in whatever case it writes their names. */
function withHeaders(
  usual: Readonly<Record<string, string>>,
  own: Response['headers'],
): Readonly<Record<string, string>> {
  if (!own) return usual;
  const named = Object.entries(own).map(([name, value]) => [name.toLowerCase(), value] as const);
  return { ...usual, ...Object.fromEntries(named.filter(([name]) => !FRAMING.has(name))) };
}

/** The members in Vault's order. */
export function envelope(request: Asked, outcome: Outcome & { readonly kind: 'answered' }): object {
  const { response, warnings, auth, demand } = outcome;
  const wrap = response?.wrapInfo;
  const lease = response?.lease;
  const members = {
    request_id: request.id,
    lease_id: lease?.id ?? '',
    renewable: lease?.renewable ?? false,
    lease_duration: lease?.durationSeconds ?? 0,
    data: response?.data ?? null,
    wrap_info: wrap ? describeWrap(wrap) : null,
    warnings: warnings.length > 0 ? warnings : null,
    auth: demand ? describeDemand(demand) : auth ? describeAuth(auth) : null,
    mount_type: outcome.mountType,
  };
  if (warnings.length > 0 && wantsDetails(request)) Object.assign(members, { details: warningDetailsOf(outcome) });
  // The envelope's members come first, and win over data of the same name.
  return response?.alsoAtTopLevel ? Object.assign({ ...members, ...response.data }, members) : members;
}

function describeWrap(wrap: NonNullable<Response['wrapInfo']>): Record<string, unknown> {
  return {
    token: wrap.token,
    accessor: wrap.accessor,
    ttl: wrap.ttlSeconds,
    creation_time: wrap.creationTime,
    creation_path: wrap.creationPath,
    ...(wrap.wrappedAccessor ? { wrapped_accessor: wrap.wrappedAccessor } : {}),
  };
}

/** A token as `auth` of an answer. */
function describeAuth(auth: TokenAuth): Record<string, unknown> {
  return {
    client_token: auth.clientToken,
    accessor: auth.accessor,
    policies: auth.policies,
    token_policies: auth.tokenPolicies,
    ...(auth.identityPolicies && auth.identityPolicies.length > 0 ? { identity_policies: auth.identityPolicies } : {}),
    metadata: auth.metadata,
    lease_duration: auth.ttlSeconds,
    renewable: auth.renewable,
    entity_id: auth.entityId,
    token_type: auth.tokenType,
    orphan: auth.orphan,
    mfa_requirement: null,
    num_uses: auth.numUses,
  };
}
