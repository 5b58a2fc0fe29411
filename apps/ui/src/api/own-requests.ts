import { nowMs } from '../clock.ts';
import { Observable } from './observable.ts';

/** A held request, remembered so that repeating the action files no second one. Its data is not stored. */
export interface OwnRequest {
  readonly accessor: string;
  /** The operation and full path, for display. */
  readonly subject: string;
  readonly isRead: boolean;
  readonly expiresMs: number;
  /** Identifies a request without a body. */
  readonly key?: string;
}

/** By entity, for all tabs and later sessions. */
let storageKey = '';
/** Accessors of requests with a body, which may hold secrets. */
const inMemory = new Map<string, string>();

/** Counts the changes that this tab makes. */
export const requestChanges = new Observable(0);

function store(requests: readonly OwnRequest[]): void {
  localStorage.setItem(storageKey, JSON.stringify(requests));
  requestChanges.set(requestChanges.get() + 1);
}

export function setRequester(entityId: string): void {
  storageKey = `coffer-requests-${entityId}`;
}

/** When the session is locked. */
export const discardBodies = (): void => inMemory.clear();

const ownRequests = (): readonly OwnRequest[] =>
  (JSON.parse(localStorage.getItem(storageKey) ?? '[]') as OwnRequest[]).filter(({ expiresMs }) => expiresMs > nowMs());

export const findRequest = (key: string): OwnRequest | undefined =>
  ownRequests().find((request) => request.key === key || request.accessor === inMemory.get(key));

export function rememberRequest(request: OwnRequest, key: string, hasBody: boolean): void {
  if (hasBody) inMemory.set(key, request.accessor);
  store([...ownRequests(), hasBody ? request : { ...request, key }]);
}

export function forgetRequest(accessor: string): void {
  store(ownRequests().filter((request) => request.accessor !== accessor));
  for (const [key, known] of inMemory) if (known === accessor) inMemory.delete(key);
}
