/* The server's side of the Tabular Data Stream protocol ([MS-TDS]), as far as the SQL Server mock needs it. */

export const TYPE = { batch: 1, rpc: 3, response: 4, attention: 6, transaction: 14, login: 16, prelogin: 18 } as const;

const PAYLOAD_BYTES = 4088;
const ucs2 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const shortText = (text: string): Buffer => Buffer.concat([Buffer.of(text.length), ucs2(text)]);
const u16 = (value: number): Buffer => Buffer.of(value & 0xff, value >> 8);
const u32 = (value: number): Buffer => Buffer.concat([u16(value & 0xffff), u16(value >>> 16)]);

function token(kind: number, ...parts: Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  return Buffer.concat([Buffer.of(kind), u16(body.length), body]);
}

export function packets(type: number, message: Buffer): Buffer {
  const parts: Buffer[] = [];
  for (let at = 0; at < message.length; at += PAYLOAD_BYTES) {
    const payload = message.subarray(at, at + PAYLOAD_BYTES);
    const isLast = at + PAYLOAD_BYTES >= message.length;
    parts.push(Buffer.of(type, Number(isLast), ...u16(payload.length + 8).reverse(), 0, 0, 1, 0), payload);
  }
  return Buffer.concat(parts);
}

/** @returns a listener for `data` that calls back with each whole message */
export function messageReader(onMessage: (type: number, message: Buffer) => void): (chunk: Buffer) => void {
  let pending = Buffer.alloc(0);
  const payloads: Buffer[] = [];
  return (chunk) => {
    pending = Buffer.concat([pending, chunk]);
    while (pending.length >= 8 && pending.length >= pending.readUInt16BE(2)) {
      const packet = pending.subarray(0, Math.max(8, pending.readUInt16BE(2)));
      pending = pending.subarray(packet.length);
      payloads.push(packet.subarray(8));
      if (packet.readUInt8(1) & 1) onMessage(packet.readUInt8(0), Buffer.concat(payloads.splice(0)));
    }
  };
}

/** A version, and whether encryption is required or not supported. */
export const prelogin = (encrypts: boolean): Buffer =>
  Buffer.of(0, 0, 11, 0, 6, 1, 0, 17, 0, 1, 0xff, 16, 0, 0, 0, 0, 0, encrypts ? 3 : 2);

export const databaseChange = (name: string): Buffer => token(0xe3, Buffer.of(1), shortText(name), shortText(''));

export const loginAck = (): Buffer =>
  Buffer.concat([
    token(0xe3, Buffer.of(7, 5, 0x09, 0x04, 0xd0, 0, 0x34, 0)),
    token(0xad, Buffer.of(1, 0x74, 0, 0, 4), shortText('Mock'), Buffer.of(16, 0, 0, 0)),
  ]);

export const STATUS = { final: 0, error: 2, attention: 0x20 } as const;
export const done = (status: number): Buffer => Buffer.concat([Buffer.of(0xfd), u16(status), Buffer.alloc(10)]);

export const error = (number: number, text: string): Buffer =>
  token(0xaa, u32(number), Buffer.of(1, 16), u16(text.length), ucs2(text), Buffer.of(0, 0), u32(1));

/** One result set, whose columns are all `nvarchar`. */
export function resultSet(rows: readonly (readonly string[])[]): Buffer {
  const [first] = rows;
  if (!first) return Buffer.alloc(0);
  const type = Buffer.of(0, 0, 0, 0, 1, 0, 0xe7, 0x40, 0x1f, 0x09, 0x04, 0xd0, 0, 0x34);
  const columns = first.flatMap((_, index) => [type, shortText(`c${String(index)}`)]);
  const values = rows.flatMap((row) => [Buffer.of(0xd1), ...row.flatMap((text) => [u16(text.length * 2), ucs2(text)])]);
  return Buffer.concat([Buffer.of(0x81), u16(first.length), ...columns, ...values]);
}

export function readLogin(message: Buffer): Record<'user' | 'password' | 'appName' | 'database', string> {
  const bytesAt = (at: number): Buffer =>
    message.subarray(message.readUInt16LE(at), message.readUInt16LE(at) + message.readUInt16LE(at + 2) * 2);
  const password = Buffer.from(bytesAt(44).map((byte) => ((byte ^ 0xa5) << 4) | ((byte ^ 0xa5) >> 4)));
  const text = (at: number): string => bytesAt(at).toString('utf16le');
  return { user: text(40), password: password.toString('utf16le'), appName: text(48), database: text(68) };
}

/** The text parameters of a call of `sp_executesql`: the statement, the declarations, and then the values. */
export function readCall(body: Buffer): readonly { readonly name: string; readonly value: string }[] {
  let at = (body.readUInt16LE(0) === 0xffff ? 4 : 2 + body.readUInt16LE(0) * 2) + 2;
  const take = (length: number): Buffer => body.subarray(at, (at += length));
  const parameters = [];
  while (at < body.length) {
    const name = take(take(1).readUInt8() * 2).toString('utf16le');
    // Status, type, maximum length and collation.
    const isChunked = take(9).readUInt16LE(2) === 0xffff;
    const chunks: Buffer[] = [];
    if (isChunked) {
      take(8);
      for (let length = take(4).readUInt32LE(); length > 0; length = take(4).readUInt32LE()) chunks.push(take(length));
    } else chunks.push(take(take(2).readUInt16LE()));
    parameters.push({ name, value: Buffer.concat(chunks).toString('utf16le') });
  }
  return parameters;
}

/** @param kind 8: begun, 9: committed, 10: rolled back */
export function transactionChange(kind: 8 | 9 | 10): Buffer {
  const [descriptor, none] = [Buffer.of(8, 1, 0, 0, 0, 0, 0, 0, 0), Buffer.of(0)];
  return token(0xe3, Buffer.of(kind), ...(kind === 8 ? [descriptor, none] : [none, descriptor]));
}
