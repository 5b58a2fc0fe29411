import { involves, namesCaller } from './callers.ts';
import type { Callers } from './callers.ts';
import { isAtPath, isOfClient } from './entry-names.ts';
import type { WantedClient } from './entry-names.ts';
import { mountPointOf, outcomeOf } from './log-entry.ts';
import type { LogEntry, Outcome } from './log-entry.ts';
import { callerName } from './logged-name.ts';
import { hasValue, isPlain } from './value-entries.ts';

/** Which entries are wanted; all that is said must hold. Plain data: it goes to other threads and nodes. */
export interface EntryFilter {
  /** Entries of a namespace and of those below it; '' for all. */
  readonly namespacePath: string;
  /**
   * `response`: how requests ended. That is the entry of the answer, which repeats the request; of one that is refused
   * at the door, it is its own.
   */
  readonly type: 'request' | 'response';
  /** Both in milliseconds since 1970. */
  readonly sinceMs?: number;
  readonly untilMs?: number;
  /** See `isAtPath`. */
  readonly path?: string;
  readonly operation?: string;
  /** Ends with `/`. */
  readonly mountPoint?: string;
  readonly requestId?: string;
  readonly entityId?: string | undefined;
  /** In place of `entityId`, after a merge. */
  readonly entityIds?: readonly string[];
  readonly client?: WantedClient;
  readonly displayName?: string;
  readonly clientName?: string;
  readonly remoteAddress?: string;
  readonly outcome?: Outcome;
  /** What an accessor may look like in the lines: hashed, or in clear. */
  readonly accessors?: readonly string[];
  /** The same of any other value, whatever its field. */
  readonly values?: readonly string[];
  /**
   * Requests of any of these callers, and those that created, unwrapped or rewrapped one as a wrapping token. They are
   * returned as `TracedRequest`s, which are not for clients.
   */
  readonly callers?: Callers;
}

/** Searches would find themselves: they have the value in their own entries. */
export const SEARCH_PATH = 'sys/internal/audit/search';

/** Only single segments are certain to be in a line: it has the namespace apart, and may have `data/` between them. */
function needlesOfPath(path: string): readonly string[] {
  const segments = path.replace(/\*$/, '').split('/');
  const last = segments.at(-1) ?? '';
  const ending = isPlain(last) && !path.endsWith('*') ? [`${last}"`] : [];
  return [...ending, ...segments.filter(isPlain)];
}

/** Tells for most lines that they are not wanted, before they are parsed. */
export class LinePreview {
  readonly #needles: readonly string[];
  readonly #either: readonly string[];
  readonly #callers: Callers | undefined;
  readonly #type: EntryFilter['type'];

  constructor(filter: EntryFilter) {
    const { type, path = '', requestId, entityId, displayName, remoteAddress, operation, outcome } = filter;
    const texts = [requestId, entityId, displayName, remoteAddress, operation];
    this.#needles = [
      ...(outcome === undefined || outcome === 'fine' ? [] : ['"error":']),
      ...needlesOfPath(path),
      ...texts.filter((text) => text !== undefined && isPlain(text)),
    ] as string[];
    this.#type = type;
    const { callers } = filter;
    this.#callers = callers?.keys.every(isPlain) && isPlain(callers.entityId ?? '-') ? callers : undefined;
    const either = filter.values ?? filter.accessors ?? filter.entityIds ?? [];
    this.#either = either.every(isPlain) ? either : [];
  }

  /** @param line as Latin-1 */
  mayFit(line: string): boolean {
    if (!line.includes(`"type":"${this.#type}"`) && (this.#type === 'request' || !line.includes('"error":')))
      return false;
    if (!this.#needles.every((needle) => line.includes(needle))) return false;
    if (this.#callers && !namesCaller(line, this.#callers)) return false;
    return this.#either.length === 0 || this.#either.some((value) => line.includes(value));
  }
}

export function fits(entry: LogEntry, filter: EntryFilter): boolean {
  const { request, auth } = entry;
  const timeMs = Date.parse(entry.time ?? '');
  if (!request || !isOf(entry, filter.type) || Number.isNaN(timeMs)) return false;
  const { sinceMs = -Infinity, untilMs = Infinity, namespacePath, path, accessors, values, outcome } = filter;
  if (timeMs < sinceMs || timeMs > untilMs) return false;
  if (!(request.namespace?.path ?? '').startsWith(namespacePath)) return false;
  const same = (wanted: string | undefined, found: string | undefined): boolean =>
    wanted === undefined || wanted === found;
  return (
    (path === undefined || isAtPath(entry, path, namespacePath)) &&
    same(filter.operation, request.operation) &&
    same(filter.mountPoint, mountPointOf(entry)) &&
    same(filter.requestId, request.id) &&
    same(filter.remoteAddress, request.remote_address) &&
    (same(filter.entityId, auth?.entity_id) || filter.entityId === auth?.actor_entity_id) &&
    isOfCaller(entry, filter) &&
    same(filter.displayName, auth?.display_name) &&
    (filter.clientName === undefined || filter.clientName === callerName(entry)) &&
    (outcome === undefined || outcomeOf(entry) === outcome) &&
    (!accessors || accessors.includes(auth?.accessor ?? request.client_token_accessor ?? '')) &&
    (!filter.callers || involves(entry, filter.callers)) &&
    (!values || (request.path !== SEARCH_PATH && hasValue(entry, values)))
  );
}

export function isOfCaller(entry: LogEntry, { entityIds, client }: EntryFilter): boolean {
  const { auth } = entry;
  const isOfEntities = entityIds?.some((id) => id === auth?.entity_id || id === auth?.actor_entity_id) ?? true;
  return isOfEntities && (!client || isOfClient(entry, client));
}

const isOf = ({ type, error }: LogEntry, wanted: EntryFilter['type']): boolean =>
  type === wanted || (wanted === 'response' && type === 'request' && error !== undefined);
