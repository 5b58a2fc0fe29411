import type { NamespaceRef } from '@coffer/sdk';
import type { FoundRequest } from './log-trail.ts';
import type { FamilyToken } from './token-family.ts';

/** A write that may have issued a credential. */
export interface Issuance extends Pick<FoundRequest, 'timeMs' | 'sentIds' | 'returnedIds' | 'wrappedId' | 'wrapped'> {
  readonly token: FamilyToken;
  readonly showsSecret: boolean;
}

/** All requests with one operation on one path that changed something or returned data. */
export interface PathAccess {
  readonly namespace: NamespaceRef;
  readonly mountAccessor: string;
  readonly mountType: string;
  /** Where the mount was at the time. */
  readonly mountPoint: string;
  /** Below the mount. */
  readonly path: string;
  readonly operation: string;
  /** The server failed, perhaps after the write had taken effect. */
  readonly isInDoubt: boolean;
  /** It is a read, or the destination of a copy. */
  isRead: boolean;
  count: number;
  /** Of the last request, in milliseconds since 1970. */
  lastMs: number;
  version: number | undefined;
  token: FamilyToken;
  /** Of all the requests; 0 if none returned a version. */
  highestVersion: number;
  issuances?: Issuance[];
}

const CHANGES: ReadonlySet<string> = new Set(['create', 'update', 'patch', 'delete']);

export const isChange = ({ operation }: Pick<PathAccess, 'operation'>): boolean => CHANGES.has(operation);

/** What leaked tokens did, by path. Unlike the list of requests, it has no limit. */
export class PathAccesses {
  readonly #accesses = new Map<string, PathAccess>();
  readonly #isDataLogged: boolean;

  /** @param isDataLogged false if the audit device may leave out the data of responses */
  constructor(isDataLogged: boolean) {
    this.#isDataLogged = isDataLogged;
  }

  values(): Iterable<PathAccess> {
    return this.#accesses.values();
  }

  add(request: FoundRequest, token: FamilyToken): void {
    const { namespace, mountAccessor = '', mountType = '', mountPoint = '', operation, timeMs, version } = request;
    const isInDoubt = request.isInDoubt === true && isChange(request) && mountAccessor !== '';
    if (request.outcome !== 'fine' && !isInDoubt) return;
    if (!isChange(request) && !request.hasData && !request.isIndirect && this.#isDataLogged) return;
    const path = request.path.slice(mountPoint.length);
    const key = [mountAccessor || namespace.id, operation, isInDoubt, path].join(' ');
    const access: PathAccess = this.#accesses.get(key) ?? {
      namespace,
      mountAccessor,
      mountType,
      mountPoint,
      path,
      operation,
      isInDoubt,
      isRead: false,
      count: 0,
      lastMs: 0,
      version,
      token,
      highestVersion: 0,
    };
    this.#accesses.set(key, access);
    access.count++;
    access.highestVersion = Math.max(access.highestVersion, version ?? 0);
    access.isRead ||= operation === 'read' || (request.isIndirect && !isInDoubt && operation !== 'delete');
    if (timeMs > access.lastMs) Object.assign(access, { lastMs: timeMs, version, token });
    const { sentIds, returnedIds, wrappedId, wrapped } = request;
    const showsSecret = request.issuedSecrets !== undefined;
    if (isChange(request) && (sentIds ?? returnedIds ?? wrapped))
      (access.issuances ??= []).push({ token, timeMs, sentIds, returnedIds, wrappedId, wrapped, showsSecret });
  }
}
