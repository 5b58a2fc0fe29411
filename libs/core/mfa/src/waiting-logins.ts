import { createHash } from 'node:crypto';
import { encodeJson, parseFrozen, tenantOf } from '@coffer/core-records';
import { DueIndex, EMPTY } from '@coffer/core-scheduler';
import type { ProvenLogin } from '@coffer/core-api';
import { equalInConstantTime } from '@coffer/kernel';
import type { Random } from '@coffer/kernel';
import type { Transaction } from '@coffer/storage';
import type { EnrolledKey } from './records.ts';

/** How long a login waits for its code, in milliseconds. */
export const WAIT_MS = 5 * 60_000;

/** A login between its credentials and its code. */
export interface WaitingLogin {
  readonly id: string;
  readonly proven: ProvenLogin;
  readonly expiresMs: number;
  /** Keys that it was given to enrol with, by method. They count once a code of theirs was right. */
  readonly enrolling: Readonly<Record<string, EnrolledKey>>;
}

const PREFIX = 'sys/mfa/waiting/';
/** The places whose login ends at a time. */
export const waitingEnds = new DueIndex('sys/mfa/waiting-end/');

/**
 * A place is the first four digits of a login's id: three that all logins of the entity share, and one. So an entity
 * has 16 places, and all together 65,536; only who has a password can take one.
 */
const DIGITS = '0123456789abcdef';
const placeOf = (id: string): string => id.slice(0, 4);
const shareOf = (entityId: string): string => createHash('sha256').update(entityId).digest('hex').slice(0, 3);

const parseWaiting = (bytes: Uint8Array): WaitingLogin => parseFrozen(bytes) as WaitingLogin;

async function readPlace(tx: Transaction, place: string, nowMs: number): Promise<WaitingLogin | undefined> {
  const login = await tx.getParsed(PREFIX + place, parseWaiting);
  return login && login.expiresMs > nowMs ? login : undefined;
}

/** @returns undefined where no such login waits (any more) */
export async function findWaiting(tx: Transaction, id: string, nowMs: number): Promise<WaitingLogin | undefined> {
  // Strangers send it, and it becomes a part of a key.
  if (!/^[0-9a-f-]{36}$/.test(id)) return undefined;
  const login = await readPlace(tx, placeOf(id), nowMs);
  return login && equalInConstantTime(login.id, id) ? login : undefined;
}

/** Has a login wait. Where its entity has no place left, it evicts the oldest login of the tenant that holds most. */
export async function addWaiting(
  tx: Transaction,
  proven: ProvenLogin,
  random: Random,
  nowMs: number,
): Promise<WaitingLogin> {
  const first = shareOf(proven.entityId) + DIGITS.charAt(random.below(DIGITS.length));
  const place = await freePlace(tx, first, tenantOf(proven.mount.namespace), nowMs);
  // An error is nothing that can be stored. It is the auth method's wording for what was not wrong.
  const { refusal: _, ...login } = proven.login;
  void _;
  const waiting = {
    id: place + random.uuid().slice(place.length),
    proven: { ...proven, login },
    expiresMs: nowMs + WAIT_MS,
    enrolling: {},
  };
  await putWaiting(tx, waiting);
  return waiting;
}

/** @param first is looked at before the others, which would be in each other's way if all logins looked at all */
async function freePlace(tx: Transaction, first: string, tenant: string, nowMs: number): Promise<string> {
  if (!(await readPlace(tx, first, nowMs))) return first;
  const held: WaitingLogin[] = [];
  for (const digit of DIGITS) {
    const place = first.slice(0, -1) + digit;
    const login = await readPlace(tx, place, nowMs);
    if (!login) return place;
    held.push(login);
  }
  const tenants = [tenant, ...held.map(tenantOfLogin)];
  const weight = (login: WaitingLogin): number => tenants.filter((one) => one === tenantOfLogin(login)).length;
  const [evicted] = held.sort((a, b) => weight(b) - weight(a) || a.expiresMs - b.expiresMs);
  return evicted ? placeOf(evicted.id) : first;
}

const tenantOfLogin = ({ proven }: WaitingLogin): string => tenantOf(proven.mount.namespace);

/** Writes a login in its place, whoever had that. */
export async function putWaiting(tx: Transaction, login: WaitingLogin): Promise<void> {
  const place = placeOf(login.id);
  await clearPlace(tx, place, Number.POSITIVE_INFINITY);
  tx.put(PREFIX + place, encodeJson(login));
  tx.put(waitingEnds.key(login.expiresMs, place), EMPTY);
}

/** Ends the login that has a place, if it waits no longer than to that time. */
export async function clearPlace(tx: Transaction, place: string, toMs: number): Promise<void> {
  const login = await tx.getParsed(PREFIX + place, parseWaiting);
  if (!login || login.expiresMs > toMs) return;
  tx.delete(PREFIX + place);
  tx.delete(waitingEnds.key(login.expiresMs, place));
}

export const endWaiting = (tx: Transaction, { id }: WaitingLogin): Promise<void> =>
  clearPlace(tx, placeOf(id), Number.POSITIVE_INFINITY);
