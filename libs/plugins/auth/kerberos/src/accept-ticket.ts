import { createHash } from 'node:crypto';
import { isAllowedFrom } from '@coffer/sdk';
import { USAGE, decrypt, typeName } from './encryption.ts';
import type { Key } from './encryption.ts';
import { KerberosError } from './kerberos-error.ts';
import type { KeytabEntry } from './keytab.ts';
import { Message, TAG, contentOf, elementsOf } from './message.ts';

/** The keys of the service, and what its clients are judged by. */
export interface Acceptor {
  readonly entries: readonly KeytabEntry[];
  readonly nowMs: number;
  readonly remoteAddress: string;
}

/** Somebody who has proven to be a principal of a realm. */
export interface Principal {
  readonly parts: readonly string[];
  readonly realm: string;
  /** The realm of the service, which vouches for the client's. */
  readonly serviceRealm: string;
  /** What the client can send only once. Until then it may be taken again, by whichever clock of a cluster. */
  readonly proof: { readonly id: string; readonly expiresMs: number };
}

/** How far clocks may differ, as all programs for Kerberos have it. */
export const SKEW_MS = 300_000;

/** Numbers of RFC 4120, 5.10, and of the flags in 5.3. */
const TICKET = 1;
const AUTHENTICATOR = 2;
const TICKET_PART = 3;
const AP_REQUEST = 14;
const USE_SESSION_KEY = 1;
const INVALID = 7;
const TRANSIT_CHECKED = 12;

/**
 * Judges an AP-REQ (RFC 4120, 3.2.3): the ticket by the keys of the service, the client by the key in the ticket.
 * Whether it was sent before is for the caller to judge, by `proof`.
 *
 * @throws KerberosError with the reason
 */
export function acceptTicket(request: Uint8Array, acceptor: Acceptor): Principal {
  const message = Message.ofApplication(request, AP_REQUEST);
  if (message.bit(2, USE_SESSION_KEY)) throw new KerberosError('user-to-user tickets are not supported');
  const ticket = Message.ofApplication(message.whole(3), TICKET);
  const serviceRealm = ticket.text(1);
  const sealed = ticket.message(3);
  const opened = decrypt(keyFor(acceptor, serviceRealm, sealed), USAGE.ticket, sealed.octets(2));
  const part = Message.ofApplication(opened, TICKET_PART);
  const session: Key = { type: part.message(1).integer(0), value: part.message(1).octets(1) };
  const proof = message.message(4);
  const authenticator = Message.ofApplication(decrypt(session, USAGE.authenticator, proof.octets(2)), AUTHENTICATOR);
  const principal = { parts: part.message(3).texts(1), realm: part.text(2) };
  if (authenticator.text(1) !== principal.realm || !isSame(authenticator.message(2).texts(1), principal.parts))
    throw new KerberosError('the ticket and the authenticator name different clients (KRB_AP_ERR_BADMATCH)');
  judgeTimes(part, authenticator, acceptor);
  judgeWay(part, principal.realm === serviceRealm, acceptor);
  const id = createHash('sha256').update(proof.octets(2)).digest('base64url');
  return { ...principal, serviceRealm, proof: { id, expiresMs: authenticator.timeMs(5) + 2 * SKEW_MS } };
}

const isSame = (some: readonly string[], others: readonly string[]): boolean =>
  some.length === others.length && some.every((part, at) => part === others[at]);

/** Tickets name the version of their key, or any. */
function keyFor({ entries }: Acceptor, realm: string, sealed: Message): Key {
  const type = sealed.integer(0);
  const version = sealed.has(1) ? sealed.integer(1) : 0;
  const found = entries
    .filter((entry) => entry.realm === realm && entry.key.type === type && (version === 0 || entry.version === version))
    .sort((one, other) => other.version - one.version)[0];
  if (found) return found.key;
  throw new KerberosError(
    `the keytab has no key of the service account for this ticket: realm ${realm}, version ${String(version)}, ${typeName(type)} (KRB_AP_ERR_NOKEY)`,
  );
}

function judgeTimes(part: Message, authenticator: Message, { nowMs }: Acceptor): void {
  if (Math.abs(authenticator.timeMs(5) - nowMs) > SKEW_MS)
    throw new KerberosError('the clocks of client and server differ by more than 5 minutes (KRB_AP_ERR_SKEW)');
  if (part.timeMs(part.has(6) ? 6 : 5) - nowMs > SKEW_MS || part.bit(0, INVALID))
    throw new KerberosError('the ticket is not valid yet (KRB_AP_ERR_TKT_NYV)');
  if (nowMs - part.timeMs(7) > SKEW_MS) throw new KerberosError('the ticket has expired (KRB_AP_ERR_TKT_EXPIRED)');
}

/** From where the client comes, and by which realms. */
function judgeWay(part: Message, isOwnRealm: boolean, { remoteAddress }: Acceptor): void {
  const isDirect = isOwnRealm || part.message(4).octets(1).length === 0;
  if (!isDirect && !part.bit(0, TRANSIT_CHECKED))
    throw new KerberosError('the KDC did not check the transited realms of the ticket (KRB_AP_ERR_ILL_CR_TKT)');
  const addresses = part.has(9) ? elementsOf(contentOf(part.whole(9), TAG.sequence)) : [];
  if (
    !isAllowedFrom(
      remoteAddress,
      addresses.map(({ whole }) => addressText(new Message(whole))),
    )
  )
    throw new KerberosError('the ticket is for another address (KRB_AP_ERR_BADADDR)');
}

/** An address of 4 bytes or 16; others are none from which a request comes. */
function addressText(address: Message): string {
  const bytes = Buffer.from(address.octets(1));
  return bytes.length === 4 ? bytes.join('.') : (bytes.toString('hex').match(/.{4}/g) ?? []).join(':');
}
