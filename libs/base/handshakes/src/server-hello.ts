const FIXED_BYTES = 34;
/** The heads of a record and of the message in it. */
const HEADS_BYTES = 9;
const RANDOM = { begin: 2, end: FIXED_BYTES };
/** The random value of a server that asks for another hello (RFC 8446, section 4.1.3). */
const RETRY = Buffer.from('cf21ad74e59a6111be1d8c021e65b891c2a211167abb8c5e079e09e2c8a8339c', 'hex');
const SUPPORTED_VERSIONS = 43;
const TLS_1_3 = 0x0304;

/** What follows from a server's first message. */
export interface ServerHello {
  /** All that comes next is encrypted. */
  readonly isTls13: boolean;
  /** The client has to send another hello. */
  readonly isRetry: boolean;
  readonly suite: number;
}

const hasRetryRandom = (body: Buffer): boolean => body.subarray(RANDOM.begin, RANDOM.end).equals(RETRY);

/** Whether the record of a server's hello, or its beginning, asks for another hello. */
export const isRetryRecord = (record: Buffer): boolean => hasRetryRandom(record.subarray(HEADS_BYTES));

/** @param body without the head of the message @throws RangeError for one that is cut short */
export function readServerHello(body: Buffer): ServerHello {
  let at = FIXED_BYTES + 1 + body.readUInt8(FIXED_BYTES);
  const suite = body.readUInt16BE(at);
  const isRetry = hasRetryRandom(body);
  // Behind the way of compression there are extensions, or nothing.
  for (at += 5; at < body.length; at += 4 + body.readUInt16BE(at + 2)) {
    if (body.readUInt16BE(at) === SUPPORTED_VERSIONS)
      return { isTls13: body.readUInt16BE(at + 4) === TLS_1_3, isRetry, suite };
  }
  return { isTls13: false, isRetry, suite };
}
