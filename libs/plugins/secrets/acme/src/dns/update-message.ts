/** Updates of a zone (RFC 2136) with their signatures (RFC 8945). `dns-packet` has neither TSIG nor the class NONE. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { TXT_TTL_SECONDS } from './dns-provider.ts';
import type { Rfc2136Settings, TxtRecord } from './dns-provider.ts';

export const TSIG_ALGORITHMS = ['hmac-sha256', 'hmac-sha384', 'hmac-sha512'];

export type TsigKey = Pick<Rfc2136Settings, 'keyName' | 'algorithm' | 'secret'>;

const TYPE = { soa: 6, txt: 16, tsig: 250 };
const CLASS = { internet: 1, none: 254, any: 255 };
const UPDATE = 5 << 11;
const HEADER_BYTES = 12;
/** Where the header counts the additional records. */
const ADDITIONAL_AT = 10;
/** Type, class, time to live and length. */
const RECORD_HEAD_BYTES = 10;
/** The time of a signature, and by how much it may be off. */
const TIME_BYTES = 8;
const FUDGE_SECONDS = 300;

const CODES: Readonly<Record<number, string>> = {
  1: 'FORMERR',
  2: 'SERVFAIL',
  4: 'NOTIMP',
  5: 'REFUSED',
  9: 'NOTAUTH',
  10: 'NOTZONE',
  16: 'BADSIG',
  17: 'BADKEY',
  18: 'BADTIME',
};

const shorts = (...values: readonly number[]): Buffer =>
  Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]));

/** With its length before it. */
export const counted = (bytes: Buffer): Buffer => Buffer.concat([shorts(bytes.length), bytes]);

const text = (value: string): Buffer => Buffer.from([value.length, ...Buffer.from(value, 'latin1')]);
const nameOf = (name: string): Buffer => Buffer.concat([...name.split('.'), ''].map(text));

const recordOf = (name: string, type: number, kind: number, ttl: number, data: Buffer): Buffer =>
  Buffer.concat([nameOf(name), shorts(type, kind, 0, ttl), counted(data)]);

/** @param rest the error and the other data of the signature */
function macOf({ keyName, algorithm, secret }: TsigKey, signed: Buffer, time: Buffer, rest: Buffer): Buffer {
  return createHmac(algorithm.replace('hmac-', ''), Buffer.from(secret, 'base64'))
    .update(Buffer.concat([signed, nameOf(keyName), shorts(CLASS.any, 0, 0), nameOf(algorithm), time, rest]))
    .digest();
}

export interface Update {
  readonly id: number;
  readonly zone: string;
  readonly does: 'add' | 'remove';
  readonly records: readonly TxtRecord[];
}

/** @returns the message, and the signature that the answer's has to cover */
export function signedUpdate({ id, zone, does, records }: Update, key: TsigKey, nowMs: number) {
  const [kind, ttl] = does === 'add' ? [CLASS.internet, TXT_TTL_SECONDS] : [CLASS.none, 0];
  const plain = Buffer.concat([
    shorts(id, UPDATE, 1, 0, records.length, 0),
    nameOf(zone),
    shorts(TYPE.soa, CLASS.internet),
    ...records.map(({ name, value }) => recordOf(name, TYPE.txt, kind, ttl, text(value))),
  ]);
  const time = Buffer.alloc(TIME_BYTES);
  time.writeUIntBE(Math.floor(nowMs / 1000), 0, 6);
  time.writeUInt16BE(FUDGE_SECONDS, 6);
  const mac = macOf(key, plain, time, shorts(0, 0));
  const signature = Buffer.concat([nameOf(key.algorithm), time, counted(mac), shorts(id, 0, 0)]);
  const message = Buffer.concat([plain, recordOf(key.keyName, TYPE.tsig, CLASS.any, 0, signature)]);
  message.writeUInt16BE(1, ADDITIONAL_AT);
  return { message, mac };
}

/** @throws RangeError beyond the end */
function afterName(message: Buffer, from: number): number {
  let at = from;
  for (let length = message.readUInt8(at); length > 0; length = message.readUInt8(at)) {
    // A pointer ends a name.
    if (length >= 0xc0) return at + 2;
    at += 1 + length;
  }
  return at + 1;
}

/** The signature, which is the last record. @throws RangeError beyond the end */
function signatureIn(answer: Buffer) {
  const count = (at: number): number => answer.readUInt16BE(at);
  if (count(ADDITIONAL_AT) === 0) return undefined;
  let at = HEADER_BYTES;
  for (let left = count(4); left > 0; left--) at = afterName(answer, at) + 4;
  for (let left = count(6) + count(8) + count(ADDITIONAL_AT) - 1; left > 0; left--) {
    at = afterName(answer, at) + RECORD_HEAD_BYTES;
    at += count(at - 2);
  }
  const head = afterName(answer, at);
  if (count(head) !== TYPE.tsig) return undefined;
  const timeAt = afterName(answer, head + RECORD_HEAD_BYTES);
  const macAt = timeAt + TIME_BYTES + 2;
  const idAt = macAt + count(macAt - 2);
  const signed = Buffer.from(answer.subarray(0, at));
  signed.writeUInt16BE(count(idAt), 0);
  signed.writeUInt16BE(count(ADDITIONAL_AT) - 1, ADDITIONAL_AT);
  const [time, mac] = [answer.subarray(timeAt, timeAt + TIME_BYTES), answer.subarray(macAt, idAt)];
  return { signed, time, mac, error: count(idAt + 2), rest: answer.subarray(idAt + 2) };
}

/**
 * A success counts with the key's signature alone. Refusals of a key cannot have one.
 *
 * @returns the name of the server's refusal; undefined where it made the change
 * @throws Error for what is neither
 */
export function refusalIn(answer: Buffer, key: TsigKey, requestMac: Buffer): string | undefined {
  let signature: ReturnType<typeof signatureIn>;
  try {
    signature = signatureIn(answer);
  } catch {
    // It ends too early; where is of no use to anybody.
    throw new Error('the response is not a DNS message');
  }
  const code = signature?.error || answer.readUInt8(3) & 0xf;
  if (code !== 0) return CODES[code] ?? `code ${String(code)}`;
  if (signature) {
    const { signed, time, rest, mac } = signature;
    const expected = macOf(key, Buffer.concat([counted(requestMac), signed]), time, rest);
    if (mac.length === expected.length && timingSafeEqual(mac, expected)) return undefined;
  }
  throw new Error('the response is not signed with the TSIG key');
}
