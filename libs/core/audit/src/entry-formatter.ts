import { runningVersion, shownType } from '@coffer/core-engine-host';
import { prefixOf } from '@coffer/core-router';
import { reasonBytesOf, truncateReason } from '@coffer/core-authorizer';
import type { AuditEvent, AuditedNames, MountEntry } from '@coffer/core-api';
import { isoTime, onceForEach } from '@coffer/kernel';
import { isStreamed } from '@coffer/sdk';
import type { NamespaceRef, Request, Response } from '@coffer/sdk';
import { inertJson, inertMembers, inertText, member } from './audit-line.ts';
import type { AuditedHeaders } from './audit-records.ts';
import { CallerTexts } from './caller-texts.ts';
import type { EntryType } from './entry-group.ts';
import type { Digests, Hasher } from './hasher.ts';
import { OWN_REASONS } from './own-reasons.ts';
import { NONE_SHOWN, ShownData } from './shown-data.ts';
import type { ShownNames } from './shown-data.ts';

export interface FormatterOptions {
  readonly hasher: Hasher;
  /** Of this program, and so of all that is mounted. */
  readonly version: string;
  /** `log_raw`: hash nothing. */
  readonly raw: boolean;
  /** `hmac_accessor`: hash accessors, too (the default). */
  readonly hashAccessors: boolean;
  /** `elide_list_responses`: of lists, only how long they are. */
  readonly elideLists: boolean;
}

/** How many members of a request's or an answer's data stand in a line one by one. */
export const MEMBERS_MAX = 256;
/** The same of requests without a good token, which cost their sender nothing. */
const MEMBERS_MAX_OF_STRANGERS = 32;
/** How many warnings of an answer stand in its line, and how many of its headers. */
const NOTES_MAX = 16;

/** The JSON that both entries of a request have in common. */
interface Asked {
  readonly by: EntryFormatter;
  /** What it was made of. */
  readonly of: Request;
  readonly headers: AuditedHeaders;
  readonly auth: string;
  /** The members of `request` that follow its id, port and certificate serial number. */
  readonly request: string;
  /** See the constructor of `ShownData`. */
  readonly hashes: Map<string, string>;
}

/** Members of `request`, each with a comma before it, and the first ones of `response`. */
type MountTexts = Readonly<Record<EntryType, string>>;

const NO_MOUNT: MountTexts = { request: '', response: '' };

/**
 * Makes the lines of one device, in Vault's JSON form, without the line end. Each text in them that a client could
 * choose, now or earlier, goes through `ShownData`, which bounds it: so a line has at most 160 KiB (with `log_raw` 512
 * KiB). What many lines have in common is turned into JSON once.
 */
export class EntryFormatter {
  readonly #options: FormatterOptions;
  readonly #callers: CallerTexts;
  readonly #mounts = new WeakMap<MountEntry, MountTexts>();

  constructor(options: FormatterOptions) {
    this.#options = options;
    this.#callers = new CallerTexts(options.hashAccessors);
  }

  /** @param digests shared by all devices that get the event */
  format(type: EntryType, event: AuditEvent, headers: AuditedHeaders, digests: Digests): string {
    const { request } = event;
    const before = type === 'response' ? this.#askedBefore(event, headers) : undefined;
    const hashes = before?.hashes ?? new Map<string, string>();
    const data = this.#dataFor(event, digests, hashes);
    const asked = before ?? this.#askedOf(event, headers, data, hashes);
    if (type === 'request') event.notes?.push(asked);
    const auth = type === 'response' ? this.#callers.atEnd(event, asked.auth, data) : asked.auth;
    const { remotePort, certificateSerial: serial } = request.connection;
    // Nodes make ids and serial numbers themselves: they need no escapes.
    return (
      `{"time":"${isoTime(event.atMs)}","type":"${type}","auth":${auth}` +
      `,"request":{"id":"${request.id}","remote_port":${String(remotePort)}` +
      (serial === undefined ? '' : `,"client_certificate_serial_number":"${serial}"`) +
      asked.request +
      this.#endOf(type, event, data)
    );
  }

  #dataFor({ token }: AuditEvent, digests: Digests, hashes: Asked['hashes']): ShownData {
    const { hasher, raw } = this.#options;
    return new ShownData(hasher, digests, raw, token ? MEMBERS_MAX : MEMBERS_MAX_OF_STRANGERS, hashes);
  }

  #askedBefore({ notes, request }: AuditEvent, audited: AuditedHeaders): Asked | undefined {
    return (notes as readonly Asked[] | undefined)?.findLast(
      ({ by, of, headers }) => by === this && of === request && headers === audited,
    );
  }

  #askedOf(event: AuditEvent, headers: AuditedHeaders, data: ShownData, hashes: Asked['hashes']): Asked {
    const { request } = event;
    const { auth, inRequest } = this.#callers.of(event, data);
    const fields = data.fields(request.data, shownNames(event.publicRequestKeys, event), event.requestNames);
    const reason = statedReason(event);
    const own =
      `,"operation":"${event.operation}"${namespaceOf(request.namespace, data)},"path":${inertText(data.path(request.path))}` +
      member('data', fields === '{}' ? undefined : fields) +
      `,"remote_address":${inertText(request.connection.remoteAddress)}` +
      member('reason', reason === '' ? undefined : inertText(reason)) +
      member('wrap_ttl', request.wrapTtlSeconds?.toString()) +
      member('headers', headersOf(request, headers, data));
    const members = this.#mountOf(event, data).request + inRequest + own;
    return { by: this, of: request, headers, auth, request: members, hashes };
  }

  /** All that follows the members of the request. */
  #endOf(type: EntryType, event: AuditEvent, data: ShownData): string {
    const { error, request, events, originNamespaceId } = event;
    let end = '}';
    if (type === 'response') {
      const [mount, own] = [this.#mountOf(event, data).response, this.#responseOf(event, data)];
      end += mount === '' ? `,"response":{${own.slice(1)}}` : `,"response":{${mount}${own}}`;
      if (events) end += events.length === 0 ? ',"events":[]' : `,"events":${inertJson(events)}`;
    }
    if (event.approval) end += `,"approval":${this.#approvalOf(event.approval, data)}`;
    if (originNamespaceId !== undefined) end += `,"origin_namespace_id":${inertText(originNamespaceId)}`;
    if (error !== undefined) end += `,"error":${inertJson(OWN_REASONS.has(error) ? error : data.text(error))}`;
    if (request.forwardedFrom !== undefined)
      end += type === 'request' ? `,"forwarded_from":${inertJson(request.forwardedFrom)}` : ',"forwarded":true';
    return `${end}}`;
  }

  #approvalOf({ accessor, authorizations, reason }: NonNullable<AuditEvent['approval']>, data: ShownData): string {
    return inertJson({
      accessor: accessor && this.#callers.accessor(accessor, data),
      approvers: authorizations.map(({ entityId, entityName, clientName = entityName }) => ({
        entity_id: entityId,
        client_name: data.name(clientName),
      })),
      reason: truncateReason(reason ?? ''),
    });
  }

  #mountOf({ mount, isBuiltIn = false }: AuditEvent, data: ShownData): MountTexts {
    if (!mount) return NO_MOUNT;
    const known = this.#mounts.get(mount);
    if (known) return known;
    const members = {
      mount_point: data.path(mount.namespace.path + prefixOf(mount)),
      mount_type: shownType(mount, isBuiltIn),
      mount_accessor: mount.accessor,
      mount_class: mount.table,
    };
    const version = runningVersion(this.#options);
    const texts = {
      request: inertMembers({ ...members, mount_running_version: version }),
      response: inertMembers({ ...members, mount_running_plugin_version: version }).slice(1),
    };
    this.#mounts.set(mount, texts);
    return texts;
  }

  /** Members, each with a comma before it. */
  #responseOf(event: AuditEvent, data: ShownData): string {
    const { response, auth, login, token, warnings } = event;
    const { lease, wrapInfo, headers } = response ?? {};
    // As errors, they may repeat what a client sent.
    const shown = warnings?.length ? warnings.slice(0, NOTES_MAX).map((text) => data.text(text)) : undefined;
    return (
      member(
        'auth',
        auth && this.#callers.given(auth, login !== undefined || auth.accessor === token?.accessor, data),
      ) +
      member('secret', lease && secretOf(lease, data)) +
      member('data', response && this.#dataOf(event, response, data)) +
      member('warnings', shown && inertJson(shown)) +
      member('wrap_info', wrapInfo && inertJson(this.#wrapOf(wrapInfo, data))) +
      member('headers', headers && data.fields(asLists(headers), NONE_SHOWN))
    );
  }

  #dataOf(event: AuditEvent, { raw, data: given }: Response, data: ShownData): string | undefined {
    if (raw) {
      return inertJson({
        http_raw_body: isStreamed(raw.body) ? undefined : data.hash(raw.body),
        http_content_type: data.clear(raw.contentType),
        http_status_code: raw.status,
      });
    }
    // What a path without fields of its own answers with is what somebody sent to it.
    const names = event.requestNames.arbitrary ? { declared: [], arbitrary: true } : undefined;
    return given && data.fields(this.#elided(event, given), shownNames(event.publicResponseKeys, event), names);
  }

  #wrapOf(wrap: NonNullable<Response['wrapInfo']>, data: ShownData): Record<string, unknown> {
    return {
      ttl: wrap.ttlSeconds,
      token: data.text(wrap.token),
      accessor: this.#callers.accessor(wrap.accessor, data),
      creation_time: wrap.creationTime,
      creation_path: data.path(wrap.creationPath),
      wrapped_accessor: wrap.wrappedAccessor ? this.#callers.accessor(wrap.wrappedAccessor, data) : undefined,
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
}

/**
 * The reason in the header, or else in the field `reason` of a built-in route. A request that was rejected for its
 * reason is logged too, so this truncates the text and replaces invalid bytes.
 */
function statedReason({ request, isBuiltIn, requestNames }: AuditEvent): string {
  const field = isBuiltIn && requestNames.declared.includes('reason') ? request.data.reason : undefined;
  const sent = reasonBytesOf(request)?.toString() || field;
  return typeof sent === 'string' ? truncateReason(sent) : '';
}

const namespaceOf = ({ id, path }: NamespaceRef, data: ShownData): string =>
  `,"namespace":{"id":${inertText(id)}${member('path', path === '' ? undefined : inertText(data.path(path)))}}`;

const shownNames = (clear: readonly string[], { secretNames }: AuditEvent): ShownNames => ({
  clear: clear.length === 0 ? NONE_SHOWN.clear : new Set(clear),
  secret: secretNames,
});

/** Version 1 of KV gives a duration without a lease. */
function secretOf({ id, durationSeconds }: NonNullable<Response['lease']>, data: ShownData): string | undefined {
  if (id !== '') return `{"lease_id":${inertText(data.path(id))}}`;
  return durationSeconds > 0 ? '{}' : undefined;
}

const asLists = (headers: Readonly<Record<string, string>>): Record<string, unknown> =>
  Object.fromEntries(
    Object.entries(headers)
      .slice(0, NOTES_MAX)
      .map(([name, value]) => [name, [value]]),
  );

const headerNamesOf = onceForEach((headers: AuditedHeaders): ShownNames & AuditedNames => {
  const declared = Object.keys(headers);
  return { declared, arbitrary: false, clear: new Set(declared), secret: NONE_SHOWN.secret };
});

function headersOf(request: Request, headers: AuditedHeaders, data: ShownData): string | undefined {
  const names = headerNamesOf(headers);
  let sent: Record<string, readonly string[]> | undefined;
  for (const name of names.declared) {
    // Names are what an operator wrote: `constructor` is no header, and no reason to serve nobody.
    const value = Object.hasOwn(request.headers, name) ? request.headers[name] : undefined;
    if (value === undefined) continue;
    const lines = typeof value === 'string' ? [value] : value;
    sent ??= Object.create(null) as Record<string, readonly string[]>;
    sent[name] = headers[name]?.hmac ? lines.map((line) => data.hash(line)) : lines;
  }
  return sent && data.fields(sent, names, names);
}
