/** Handshakes begin with these bytes: a record of the type `handshake`, whose version is 3.something. */
const HANDSHAKE = 22;
const MAJOR_VERSION = 3;
const RECORD_HEAD_BYTES = 5;
const MESSAGE_HEAD_BYTES = 4;
const CLIENT_HELLO = 1;

/** What a client hello takes at most, with the ticket of an earlier session. */
export const HELLO_BYTES_MAX = 16 * 1024;

/** Clients send one, or a few for long ones. Each piece that arrives is looked at with all before it. */
const RECORDS_MAX = 16;

/**
 * Whether bytes hold the whole first message of a TLS client (RFC 8446, 4.1.2 and 5.1): it may come in several records.
 *
 * @returns `malformed` also for one that is too long, or in too many records
 */
export function readHello(bytes: Buffer): 'incomplete' | 'whole' | 'malformed' {
  const hello = messageIn(bytes);
  if (typeof hello === 'string') return hello;
  if (hello.length > 0 && hello[0] !== CLIENT_HELLO) return 'malformed';
  if (hello.length < MESSAGE_HEAD_BYTES) return 'incomplete';
  return hello.length >= MESSAGE_HEAD_BYTES + hello.readUIntBE(1, 3) ? 'whole' : 'incomplete';
}

/** What the records hold, as far as they have come. */
function messageIn(bytes: Buffer): Buffer | 'incomplete' | 'malformed' {
  if (bytes.length > HELLO_BYTES_MAX) return 'malformed';
  const message: Buffer[] = [];
  let at = 0;
  while (at + RECORD_HEAD_BYTES <= bytes.length) {
    const length = bytes.readUInt16BE(at + 3);
    if (bytes[at] !== HANDSHAKE || bytes[at + 1] !== MAJOR_VERSION || length === 0) return 'malformed';
    if (message.length === RECORDS_MAX) return 'malformed';
    message.push(bytes.subarray(at + RECORD_HEAD_BYTES, at + RECORD_HEAD_BYTES + length));
    at += RECORD_HEAD_BYTES + length;
  }
  if (message.length === 0) return bytes.length === 0 || bytes[0] === HANDSHAKE ? 'incomplete' : 'malformed';
  return message.length === 1 ? (message[0] as Buffer) : Buffer.concat(message);
}

/** Version and random value, before the session's id. */
const FIXED_BYTES = 34;
const SERVER_NAME = 0;
const KEY_SHARE = 51;

/** The name that a whole hello asks for (RFC 6066, section 3); undefined where it names none, or is not well formed. */
export function serverNameIn(bytes: Buffer): string | undefined {
  const names = extensionIn(bytes, SERVER_NAME);
  // A list with the one name that there may be: its length, the kind of name, the name's length.
  return names?.toString('latin1', 5, 5 + pairAt(names, 3));
}

/** Whether a whole hello has the key shares of TLS 1.3 (RFC 8446, section 4.2.8). */
export const hasKeyShares = (bytes: Buffer): boolean => extensionIn(bytes, KEY_SHARE) !== undefined;

/** Lengths may lead beyond the end: there is nothing there. */
const byteAt = (bytes: Buffer, at: number): number => bytes[at] ?? 0;
const pairAt = (bytes: Buffer, at: number): number => (byteAt(bytes, at) << 8) | byteAt(bytes, at + 1);

function extensionIn(bytes: Buffer, type: number): Buffer | undefined {
  const hello = messageIn(bytes);
  if (typeof hello === 'string') return undefined;
  let at = MESSAGE_HEAD_BYTES + FIXED_BYTES;
  at += 1 + byteAt(hello, at);
  at += 2 + pairAt(hello, at);
  at += 1 + byteAt(hello, at);
  const end = Math.min(hello.length, at + 2 + pairAt(hello, at));
  for (at += 2; at < end; at += 4 + pairAt(hello, at + 2)) {
    if (pairAt(hello, at) === type) return hello.subarray(at + 4, at + 4 + pairAt(hello, at + 2));
  }
  return undefined;
}
