import type { Socket } from 'node:net';
import { SMALL_BYTES } from './body-budget.ts';
import type { Reservation } from './body-budget.ts';

/** Smaller pieces would slow down snapshots: each takes a turn of the event loop. */
const PIECE_BYTES = 64 * 1024;
/** What TLS keeps of a piece until it is taken, as measured. */
const COPIES = 4;
/** What streams tell of bytes; its types do not know it. A socket ends the process at any other word. */
const AS_BYTES = 'buffer' as BufferEncoding;

type Done = (error?: Error | null) => void;
interface Written {
  readonly chunk: string | Uint8Array;
  readonly encoding: BufferEncoding;
}

/**
 * For TLS sockets, which copy all that they are given. From now on this one gets a
 * piece of a large write when its client has taken the last one.
 *
 * @param reservation counts the copies of the piece that is under way
 */
export function writeInChunks(socket: Socket, reservation: Reservation): void {
  const [write, writeMany] = [socket._write.bind(socket), socket._writev?.bind(socket)];
  const counted = (bytes: number, done: Done): Done => {
    if (bytes * COPIES <= SMALL_BYTES) return done;
    reservation.resize(bytes * COPIES);
    return (error) => {
      reservation.resize(0);
      done(error);
    };
  };
  const send = (pieces: Iterator<Uint8Array>, done: Done): void => {
    const next = pieces.next();
    if (next.done) return done();
    const goOn: Done = (error) => (error ? done(error) : send(pieces, done));
    write(next.value, AS_BYTES, counted(next.value.length, goOn));
  };
  socket._write = (chunk: Written['chunk'], encoding, done) => {
    if (chunk.length <= PIECE_BYTES) write(chunk, encoding, counted(chunk.length, done));
    else send(piecesOf([bytesOf({ chunk, encoding })]), done);
  };
  socket._writev = (all: Written[], done) => {
    const length = all.reduce((sum, { chunk }) => sum + chunk.length, 0);
    if (writeMany && length <= PIECE_BYTES) writeMany(all, counted(length, done));
    else send(piecesOf(all.map(bytesOf)), done);
  };
  socket.once('close', () => reservation.release());
}

const bytesOf = ({ chunk, encoding }: Written): Uint8Array =>
  typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk;

function* piecesOf(all: readonly Uint8Array[]): Generator<Uint8Array> {
  for (const bytes of all)
    for (let at = 0; at < bytes.length; at += PIECE_BYTES) yield bytes.subarray(at, at + PIECE_BYTES);
}
