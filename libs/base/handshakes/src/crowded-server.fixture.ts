import {
  createCipheriv,
  createHash,
  createHmac,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  randomBytes,
  sign,
} from 'node:crypto';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { RecordKind, TlsRecords } from './tls-records.ts';
import type { TlsRecord } from './tls-records.ts';

const X25519 = Buffer.from('302a300506032b656e032100', 'hex');

const number = (value: number, bytes: number): Buffer => {
  const written = Buffer.alloc(bytes);
  written.writeUIntBE(value, 0, bytes);
  return written;
};
const counted = (bytes: number, ...parts: readonly Uint8Array[]): Buffer => {
  const content = Buffer.concat(parts);
  return Buffer.concat([number(content.length, bytes), content]);
};
const message = (kind: number, ...parts: readonly Uint8Array[]): Buffer =>
  Buffer.concat([Buffer.of(kind), counted(3, ...parts)]);
const record = (kind: number, ...parts: readonly Uint8Array[]): Buffer =>
  Buffer.concat([Buffer.of(kind, 3, 3), counted(2, ...parts)]);

/** TLS 1.2 with ECDHE-ECDSA-AES128-GCM-SHA256. @param bound to the handshake before, as RFC 5746 wants it */
const serverHello = (random: Buffer, bound: Buffer): Buffer =>
  message(
    2,
    Buffer.of(3, 3),
    random,
    Buffer.of(0, 0xc0, 0x2b, 0),
    counted(2, Buffer.of(0xff, 1), counted(2, counted(1, bound))),
  );
const certificates = (shown: readonly Buffer[]): Buffer =>
  message(11, counted(3, ...shown.map((certificate) => counted(3, certificate))));

/** The function of RFC 5246, section 5. */
function derive(secret: Buffer, label: string, seed: Buffer, bytes: number): Buffer {
  const hash = (...parts: readonly Uint8Array[]): Buffer =>
    createHmac('sha256', secret).update(Buffer.concat(parts)).digest();
  const begin = Buffer.concat([Buffer.from(label), seed]);
  const made: Buffer[] = [];
  for (let at = 0, step = hash(begin); at < bytes; at += 32, step = hash(step)) made.push(hash(step, begin));
  return Buffer.concat(made).subarray(0, bytes);
}

/**
 * Makes the handshake of a TLS 1.2 server, and begins another one in the very record that ends it.
 *
 * @param own certificate in DER, and its key on P-256 in PEM
 * @param next shown in the other handshake
 */
export async function crowdLastRecord(
  socket: Socket,
  own: { der: Uint8Array; keyPem: string },
  next: Buffer[],
): Promise<void> {
  const records = new TlsRecords();
  socket.on('data', (piece: Buffer) => void records.add(piece));
  const hear = async (): Promise<TlsRecord> => records.next() ?? (await once(socket, 'data'), hear());
  const { content: hello } = await hear();
  const [client, server] = [hello.subarray(6, 38), randomBytes(32)];
  const { publicKey, privateKey } = generateKeyPairSync('x25519');
  const exchange = Buffer.concat([
    Buffer.of(3, 0, 29),
    counted(1, publicKey.export({ format: 'der', type: 'spki' }).subarray(-32)),
  ]);
  const signature = sign('sha256', Buffer.concat([client, server, exchange]), own.keyPem);
  const flight = Buffer.concat([
    serverHello(server, Buffer.alloc(0)),
    certificates([Buffer.from(own.der)]),
    message(12, exchange, Buffer.of(4, 3), counted(2, signature)),
    message(14),
  ]);
  socket.write(record(RecordKind.handshake, flight));
  const { content: answer } = await hear();
  // The change of ciphers, and the client's last message.
  await hear();
  await hear();
  const theirs = createPublicKey({ key: Buffer.concat([X25519, answer.subarray(5)]), format: 'der', type: 'spki' });
  const shared = diffieHellman({ privateKey, publicKey: theirs });
  const master = derive(shared, 'master secret', Buffer.concat([client, server]), 48);
  const keys = derive(master, 'key expansion', Buffer.concat([server, client]), 40);
  const prove = (label: string, ...said: readonly Buffer[]): Buffer =>
    derive(master, label, createHash('sha256').update(Buffer.concat(said)).digest(), 12);
  const clientProof = prove('client finished', hello, flight, answer);
  const proof = prove('server finished', hello, flight, answer, message(20, clientProof));
  const last = Buffer.concat([
    message(20, proof),
    message(0),
    serverHello(randomBytes(32), Buffer.concat([clientProof, proof])),
    certificates(next),
  ]);
  const nonce = Buffer.alloc(8);
  const cipher = createCipheriv('aes-128-gcm', keys.subarray(16, 32), Buffer.concat([keys.subarray(36), nonce]));
  cipher.setAAD(Buffer.concat([nonce, Buffer.of(RecordKind.handshake, 3, 3), number(last.length, 2)]));
  const encrypted = Buffer.concat([cipher.update(last), cipher.final()]);
  socket.write(record(RecordKind.changeCipherSpec, Buffer.of(1)));
  socket.end(record(RecordKind.handshake, nonce, encrypted, cipher.getAuthTag()));
}
