import { der } from '@coffer/x509';
import { USAGE } from './encryption.ts';
import type { Key } from './encryption.ts';
import type { Credential } from './write-request.ts';
import { nameOf, numbered, sealedPart } from './write-request.ts';

/** The keys of the specs' service, and one that it has had. */
export const SERVICE_KEY: Key = { type: 18, value: Buffer.alloc(32, 7) };
export const FORMER_KEY: Key = { type: 20, value: Buffer.alloc(32, 8) };
const SESSION_KEY: Key = { type: 17, value: Buffer.alloc(16, 9) };

export const REALM = 'EXAMPLE.COM';
export const SERVICE = ['HTTP', 'coffer.example.com'];

const uint16 = (value: number): Buffer => Buffer.of(value >> 8, value & 0xff);
const uint32 = (value: number): Buffer => Buffer.concat([uint16(value >>> 16), uint16(value & 0xffff)]);
const counted = (bytes: Uint8Array | string): Buffer => Buffer.concat([uint16(bytes.length), Buffer.from(bytes)]);

/** One entry of a keytab. @param version in its last field, too, if it is more than a byte */
export function keytabEntry(parts: readonly string[], version: number, key: Key, realm = REALM): Buffer {
  const record = Buffer.concat([
    uint16(parts.length),
    counted(realm),
    ...parts.map(counted),
    uint32(1),
    uint32(0),
    Buffer.of(version & 0xff),
    uint16(key.type),
    counted(key.value),
    ...(version > 0xff ? [uint32(version)] : []),
  ]);
  return Buffer.concat([uint32(record.length), record]);
}

export const keytabOf = (...entries: readonly Buffer[]): Buffer => Buffer.concat([Buffer.of(5, 2), ...entries]);

export const KEYTAB = keytabOf(keytabEntry(SERVICE, 3, SERVICE_KEY), keytabEntry(SERVICE, 2, FORMER_KEY));

/** What a ticket may say beside the usual. */
export interface TicketParts {
  readonly user?: readonly string[];
  readonly realm?: string;
  readonly key?: Key;
  readonly version?: number;
  readonly flags?: readonly number[];
  readonly startMs?: number;
  readonly endMs?: number;
  /** By which realms the client came. */
  readonly way?: string;
  readonly addresses?: readonly Buffer[];
}

/** A ticket for the service, as its realm would give it to a user. */
export function ticketFor(nowMs: number, parts: TicketParts = {}): Credential {
  const { user = ['ann'], realm = REALM, key = SERVICE_KEY, version = 3, flags = [], way = '', addresses } = parts;
  const { startMs = nowMs - 60_000, endMs = nowMs + 3_600_000 } = parts;
  const flagBytes = Buffer.alloc(4);
  for (const flag of flags) flagBytes[flag >> 3] = (flagBytes[flag >> 3] ?? 0) | (0x80 >> (flag & 7));
  const content = der.application(
    3,
    numbered(
      der.bits(flagBytes),
      numbered(der.integer(SESSION_KEY.type), der.octets(SESSION_KEY.value)),
      der.generalText(realm),
      nameOf(user),
      numbered(der.integer(1), der.octets(Buffer.from(way))),
      der.generalizedTime(nowMs - 60_000),
      der.generalizedTime(startMs),
      der.generalizedTime(endMs),
      undefined,
      addresses &&
        der.sequence(
          ...addresses.map((bytes) => numbered(der.integer(bytes.length === 4 ? 2 : 24), der.octets(bytes))),
        ),
    ),
  );
  const sealed = sealedPart(key, USAGE.ticket, content, version);
  const ticket = der.application(1, numbered(der.integer(5), der.generalText(REALM), nameOf(SERVICE), sealed));
  return { realm, parts: user, key: SESSION_KEY, ticket };
}
