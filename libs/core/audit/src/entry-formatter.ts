import { prefixOf } from '@coffer/core-api';
import type { AuditEvent, MountEntry, TokenEntry } from '@coffer/core-api';
import { isStreamed } from '@coffer/sdk';
import type { Request, Response, TokenAuth } from '@coffer/sdk';
import { inertJson } from './audit-line.ts';
import type { AuditedHeaders } from './audit-records.ts';
import type { Digests, Hasher } from './hasher.ts';
import { OWN_REASONS } from './own-reasons.ts';
import { NONE_SHOWN, ShownData } from './shown-data.ts';

export interface FormatterOptions {
  readonly hasher: Hasher;
  /** `log_raw`: hash nothing. */
  readonly raw: boolean;
  /** `hmac_accessor`: hash accessors, too (the default). */
  readonly hashAccessors: boolean;
  /** `elide_list_responses`: of lists, only how long they are. */
  readonly elideLists: boolean;
}

/** How many members of a request's or an answer's data stand in a line one by one. */
const MEMBERS_MAX = 256;
/** The same of requests without a good token, which cost their sender nothing. */
const MEMBERS_MAX_OF_STRANGERS = 32;
/** How many of the policies that grant a request are named. */
const GRANTING_MAX = 64;

/** What entries tell of a token whatever it is used for, before and after the policies' judgement. */
interface DescribedToken {
  readonly names: Readonly<Record<string, unknown>>;
  readonly rest: Readonly<Record<string, unknown>>;
}

/** JSON around what differs from one request to the next that asks the same. */
interface Asked {
  /** With a comma at its end; empty for strangers. */
  readonly caller: string;
  /** What follows the request's id and the client's port. */
  readonly rest: string;
}

/**
 * Makes the lines of one device, in Vault's JSON form, without the line end. Each text in them that a client could
 * choose, now or earlier, goes through `ShownData`, which bounds it: so a line has at most 160 KiB (with `log_raw` 512
 * KiB).
 */
export class EntryFormatter {
  readonly #options: FormatterOptions;
  /**
   * Caller and request stand in both entries of a request, and in those of its repetitions: what they look like is
   * found once.
   */
  #asked = new WeakMap<object, Asked>();
  /** Answers that are given again look the same each time. */
  #answered = new WeakMap<object, string>();
  /** Those that the two before were made with. */
  #headers: AuditedHeaders | undefined;
  /** A token may carry much metadata, which each small request would make this node hash. */
  readonly #callers = new WeakMap<TokenEntry, DescribedToken>();

  constructor(options: FormatterOptions) {
    this.#options = options;
  }

  /** @param digests shared by all devices that get the event */
  format(type: 'request' | 'response', event: AuditEvent, headers: AuditedHeaders, digests: Digests): string {
    const { hasher, raw } = this.#options;
    const { request, repeats } = event;
    if (headers !== this.#headers) this.#forget(headers);
    const data = new ShownData(hasher, digests, raw, event.token ? MEMBERS_MAX : MEMBERS_MAX_OF_STRANGERS);
    const sameAs = repeats ?? request;
    const asked = (type === 'response' || repeats ? this.#asked.get(sameAs) : undefined) ?? this.#askedOf(event, data);
    this.#asked.set(sameAs, asked);
    const { connection, id } = request;
    const time = new Date(event.atMs).toISOString();
    return (
      `{"time":"${time}","type":"${type}",${asked.caller}"request":` +
      `{"id":${inertJson(id)},"remote_port":${String(connection.remotePort)},${asked.rest}${this.#endOf(type, event, data)}`
    );
  }

  #forget(headers: AuditedHeaders): void {
    this.#headers = headers;
    this.#asked = new WeakMap();
    this.#answered = new WeakMap();
  }

  #askedOf(event: AuditEvent, data: ShownData): Asked {
    const { token } = event;
    return {
      caller: token ? `"auth":${inertJson(this.#callerOf(event, token, data))},` : '',
      rest: inertJson(this.#requestOf(event, data)).slice(1),
    };
  }

  /** All that follows the request. */
  #endOf(type: 'request' | 'response', event: AuditEvent, data: ShownData): string {
    const { repeats, response, auth, error } = event;
    const known = type === 'response' && repeats ? this.#answered.get(repeats) : undefined;
    if (known !== undefined) return known;
    const answered = {
      ...(type === 'response' && (response ?? auth) ? { response: this.#responseOf(event, data) } : {}),
      ...(error === undefined ? {} : { error: OWN_REASONS.has(error) ? error : data.text(error) }),
    };
    const members = inertJson(answered).slice(1);
    const end = members === '}' ? members : `,${members}`;
    if (type === 'response' && repeats) this.#answered.set(repeats, end);
    return end;
  }

  #accessor(accessor: string, data: ShownData): string {
    return this.#options.hashAccessors ? data.text(accessor) : accessor;
  }

  /** Token and accessor of the caller. */
  #tokenOf({ request, token }: AuditEvent, data: ShownData): { readonly token?: string; readonly accessor?: string } {
    const { hasher, raw, hashAccessors } = this.#options;
    const text = request.token?.reveal();
    if (text === undefined) return {};
    if (!token || raw) return { token: data.text(text), ...(token ? { accessor: token.accessor } : {}) };
    const hashes = hasher.ofToken(text, token);
    return { token: hashes.token, accessor: hashAccessors ? hashes.accessor : token.accessor };
  }

  #callerOf(event: AuditEvent, token: TokenEntry, data: ShownData): Record<string, unknown> {
    const { decision, identityPolicies = [] } = event;
    const shown = this.#tokenOf(event, data);
    const { names, rest } = this.#callers.get(token) ?? this.#describe(token, data);
    return {
      ...(shown.token === undefined ? {} : { client_token: shown.token }),
      accessor: shown.accessor ?? this.#accessor(token.accessor, data),
      ...names,
      ...(identityPolicies.length > 0
        ? {
            policies: data.knownTexts([...new Set([...token.policies, ...identityPolicies])].sort()),
            identity_policies: data.knownTexts(identityPolicies),
          }
        : {}),
      ...(decision
        ? {
            policy_results: {
              allowed: decision.allowed,
              granting_policies: decision.grantingPolicies
                .slice(0, GRANTING_MAX)
                .map(({ name, namespaceId }) => ({ name: data.name(name), namespace_id: namespaceId, type: 'acl' })),
              ...(decision.allowed ? {} : { reason: data.clear(decision.reason) }),
            },
          }
        : {}),
      ...rest,
    };
  }

  #describe(token: TokenEntry, data: ShownData): DescribedToken {
    const policies = data.knownTexts(token.policies);
    const described = {
      names: { display_name: data.clear(token.displayName), policies, token_policies: policies },
      rest: {
        ...(token.metadata ? { metadata: data.knownPairs(token.metadata) } : {}),
        ...(token.entityId === '' ? {} : { entity_id: token.entityId }),
        ...(token.numUses > 0 ? { remaining_uses: token.numUses } : {}),
        token_type: token.type,
        ...(token.ttlSeconds > 0 ? { token_ttl: token.ttlSeconds } : {}),
        token_issue_time: new Date(token.createdMs).toISOString(),
      },
    };
    this.#callers.set(token, described);
    return described;
  }

  /** Without the request's id and the client's port. */
  #requestOf(event: AuditEvent, data: ShownData): Record<string, unknown> {
    const { request, mount } = event;
    const { namespace } = request;
    const { token, accessor } = this.#tokenOf(event, data);
    const shown = { clear: new Set(event.publicRequestKeys), secret: event.secretNames };
    const fields = data.fields(request.data, shown, event.requestNames);
    return {
      operation: event.operation,
      ...(event.token?.entityId ? { client_id: event.token.entityId } : {}),
      ...(mount ? mountOf(mount, data) : {}),
      ...(token === undefined ? {} : { client_token: token }),
      ...(accessor === undefined ? {} : { client_token_accessor: accessor }),
      namespace: { id: namespace.id, ...(namespace.path === '' ? {} : { path: namespace.path }) },
      path: data.path(request.path),
      ...(Object.keys(fields).length > 0 ? { data: fields } : {}),
      remote_address: request.connection.remoteAddress,
      ...(request.wrapTtlSeconds === undefined ? {} : { wrap_ttl: request.wrapTtlSeconds }),
      ...headersOf(request, this.#headers ?? {}, data),
    };
  }

  #responseOf(event: AuditEvent, data: ShownData): Record<string, unknown> {
    const { response, auth, mount, requestNames } = event;
    // What a path without fields of its own answers with is what somebody sent to it.
    const names = requestNames.arbitrary ? { declared: [], arbitrary: true } : undefined;
    const shown = { clear: new Set(event.publicResponseKeys), secret: event.secretNames };
    return {
      ...(mount ? mountOf(mount, data) : {}),
      ...(auth ? { auth: this.#authOf(auth, data) } : {}),
      ...(response?.lease && response.lease.id !== '' ? { secret: { lease_id: data.path(response.lease.id) } } : {}),
      ...(response?.data ? { data: data.fields(this.#elided(event, response.data), shown, names) } : {}),
      ...(response?.raw
        ? {
            data: {
              ...(isStreamed(response.raw.body) ? {} : { http_raw_body: data.hash(response.raw.body) }),
              http_content_type: data.clear(response.raw.contentType),
              http_status_code: response.raw.status,
            },
          }
        : {}),
      ...(response?.wrapInfo ? { wrap_info: this.#wrapOf(response.wrapInfo, data) } : {}),
    };
  }

  #wrapOf(wrap: NonNullable<Response['wrapInfo']>, data: ShownData): Record<string, unknown> {
    return {
      ttl: wrap.ttlSeconds,
      token: data.text(wrap.token),
      accessor: this.#accessor(wrap.accessor, data),
      creation_time: wrap.creationTime,
      creation_path: data.path(wrap.creationPath),
      ...(wrap.wrappedAccessor ? { wrapped_accessor: this.#accessor(wrap.wrappedAccessor, data) } : {}),
    };
  }

  #elided({ request }: AuditEvent, data: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
    if (!this.#options.elideLists || (request.operation !== 'list' && request.operation !== 'scan')) return data;
    const lengthOf = (value: unknown): unknown =>
      Array.isArray(value)
        ? value.length
        : typeof value === 'object' && value !== null
          ? Object.keys(value).length
          : value;
    return Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, key === 'keys' || key === 'key_info' ? lengthOf(value) : value]),
    );
  }

  #authOf(auth: TokenAuth, data: ShownData): Record<string, unknown> {
    return {
      client_token: data.text(auth.clientToken),
      accessor: this.#accessor(auth.accessor, data),
      policies: data.knownTexts(auth.policies),
      token_policies: data.knownTexts(auth.tokenPolicies),
      ...(auth.identityPolicies?.length ? { identity_policies: data.knownTexts(auth.identityPolicies) } : {}),
      ...(auth.numUses > 0 ? { num_uses: auth.numUses } : {}),
      ...(auth.metadata ? { metadata: data.fields(auth.metadata, NONE_SHOWN) } : {}),
      ...(auth.entityId === '' ? {} : { entity_id: auth.entityId }),
      token_type: auth.tokenType,
      token_ttl: auth.ttlSeconds,
    };
  }
}

const mountOf = (mount: MountEntry, data: ShownData): Record<string, string> => ({
  mount_point: data.path(prefixOf(mount)),
  mount_type: mount.type,
  mount_accessor: mount.accessor,
  mount_class: mount.table,
});

function headersOf(request: Request, headers: AuditedHeaders, data: ShownData): Record<string, unknown> {
  const sent: [string, readonly string[]][] = [];
  for (const [name, { hmac }] of Object.entries(headers)) {
    // Names are what an operator wrote: `constructor` is no header, and no reason to serve nobody.
    const value = Object.hasOwn(request.headers, name) ? request.headers[name] : undefined;
    if (value === undefined) continue;
    const lines = typeof value === 'string' ? [value] : value;
    sent.push([name, hmac ? lines.map((line) => data.hash(line)) : lines]);
  }
  if (sent.length === 0) return {};
  const names = sent.map(([name]) => name);
  const shown = { clear: new Set(names), secret: NONE_SHOWN.secret };
  return { headers: data.fields(Object.fromEntries(sent), shown, { declared: names, arbitrary: false }) };
}
