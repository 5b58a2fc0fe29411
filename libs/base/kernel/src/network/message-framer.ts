/*
 * Where one HTTP/1.1 message ends and the next begins, before Node's parser sees a byte of them (RFC 9112, sections 2,
 * 6 and 7). Two things need that. Node's parser knows neither LIST nor SCAN: the first bytes of such a message are
 * rewritten, in place, to a method of the same length that it knows and that nothing here serves. And a connection is
 * given its next message only when the last one is answered (`ConnectionGate`). What is not plainly framed (two
 * lengths, folded headers, an unknown transfer coding) is refused: two programs could read it in two ways.
 */

/** What LIST and SCAN are called between the socket and the gateway. Clients that send these get 405. */
export const STAND_INS: ReadonlyMap<string, string> = new Map([
  ['LINK', 'LIST'],
  ['BIND', 'SCAN'],
]);

/** What clients' own LINK and BIND become: methods that the gateway refuses. */
const REWRITES: readonly (readonly [Buffer, Buffer])[] = [
  [Buffer.from('LIST '), Buffer.from('LINK ')],
  [Buffer.from('SCAN '), Buffer.from('BIND ')],
  [Buffer.from('LINK '), Buffer.from('LOCK ')],
  [Buffer.from('BIND '), Buffer.from('LOCK ')],
];
const METHOD_BYTES = 5;
/** Of a head, and of all trailers together; the parser has the same limit. */
export const HEAD_BYTES_MAX = 64 * 1024;
const HEADERS_MAX = 250;
const HEAD_END = Buffer.from('\r\n\r\n');
const LINE_END = Buffer.from('\r\n');
const CHUNK_LINE_BYTES_MAX = 1024;
/**
 * Each chunk costs the same work, however small it is: a message may have this many, and one more for so many bytes.
 */
const CHUNKS_MAX = 256;
const BYTES_PER_CHUNK = 256;

/**
 * Each piece in which a message arrives costs the same work, too. TLS lets a client send every byte as a record of its
 * own, and thousands of them come in one turn of the loop.
 */
const PIECES_MAX = 1024;
const BYTES_PER_PIECE = 64;

/** Why a message is refused. */
export type Doubt = 'malformed' | 'head-too-large' | 'in-crumbs';

/** Of a body that comes in chunks, so far. */
interface Chunked {
  readonly chunks: number;
  readonly bytes: number;
}

/**
 * The beginning of what has not all come yet, in a buffer with room behind it: were it copied with each piece, a client
 * that sends one byte at a time would have all before it copied for each.
 */
interface Held {
  readonly room: Buffer;
  readonly length: number;
}

type State =
  | { readonly at: 'start' }
  | { readonly at: 'head'; readonly held: Held }
  | { readonly at: 'body'; readonly remaining: number }
  | ({ readonly at: 'chunk-size'; readonly held: Held } & Chunked)
  | ({ readonly at: 'chunk-data'; readonly remaining: number } & Chunked)
  | { readonly at: 'trailers'; readonly held: Held; readonly bytes: number }
  | { readonly at: 'refused'; readonly why: Doubt };

const NOTHING: Held = { room: Buffer.alloc(0), length: 0 };
const START: State = { at: 'start' };
const FIRST_CHUNK: State = { at: 'chunk-size', held: NOTHING, chunks: 0, bytes: 0 };
const MALFORMED: State = { at: 'refused', why: 'malformed' };
const IN_CRUMBS: State = { at: 'refused', why: 'in-crumbs' };
const HEAD_TOO_LARGE: State = { at: 'refused', why: 'head-too-large' };

/** Follows the messages of one connection, and rewrites their methods. */
export class MessageFramer {
  #state: State = START;
  #fieldBytes = 0;
  /** Of the latest message. */
  #pieces = 0;
  #bytes = 0;

  /** Whether no message has begun that has not ended. */
  get between(): boolean {
    return this.#state === START;
  }

  /** Bytes of the latest message's head and trailers, as far as they have come. */
  get fieldBytes(): number {
    return this.#fieldBytes;
  }

  /** Once it is set, the connection must end: nobody can say where its next message begins. */
  get doubt(): Doubt | undefined {
    return this.#state.at === 'refused' ? this.#state.why : undefined;
  }

  /**
   * Takes the next bytes of a connection, up to the end of the message that is under way or begins with them. Changes
   * methods in place.
   *
   * @returns how many bytes it took; the others are to be given again. None: it needs more, to know the method
   */
  advance(chunk: Buffer): number {
    this.#count(chunk);
    let at = 0;
    while (at < chunk.length && this.#state.at !== 'refused') {
      const began = this.between;
      const next = this.#step(chunk, at);
      // The message has ended, or its method is not all there yet.
      if (this.between && (!began || next === at)) return next;
      at = next;
    }
    return at;
  }

  #count({ length }: Buffer): void {
    if (this.between) this.#pieces = this.#bytes = 0;
    this.#pieces += 1;
    this.#bytes += length;
    if (this.#pieces > PIECES_MAX + this.#bytes / BYTES_PER_PIECE) this.#state = IN_CRUMBS;
  }

  #step(chunk: Buffer, at: number): number {
    const state = this.#state;
    switch (state.at) {
      case 'start':
        return this.#start(chunk, at);
      case 'head':
        return this.#head(chunk, at, state.held);
      case 'body':
        return this.#body(chunk, at, state.remaining);
      case 'chunk-size':
        return this.#chunkSize(chunk, at, state);
      case 'chunk-data':
        return this.#chunkData(chunk, at, state);
      case 'trailers':
        return this.#trailers(chunk, at, state);
      case 'refused':
        return chunk.length;
    }
  }

  #start(chunk: Buffer, at: number): number {
    if (chunk[at] === 0x0d || chunk[at] === 0x0a) return at + 1;
    if (chunk.length - at < METHOD_BYTES) return at;
    for (const [from, to] of REWRITES) {
      if (chunk[at] === from[0] && chunk.compare(from, 0, METHOD_BYTES, at, at + METHOD_BYTES) === 0) {
        to.copy(chunk, at);
        break;
      }
    }
    this.#state = { at: 'head', held: NOTHING };
    return at;
  }

  #head(chunk: Buffer, at: number, before: Held): number {
    const { text, next, held } = take(chunk, at, before, HEAD_END);
    this.#fieldBytes = text.length;
    if (text.length > HEAD_BYTES_MAX) this.#state = HEAD_TOO_LARGE;
    else this.#state = next === undefined ? { at: 'head', held } : bodyOf(text.toString('latin1'));
    return next ?? chunk.length;
  }

  #body(chunk: Buffer, at: number, remaining: number): number {
    const taken = Math.min(remaining, chunk.length - at);
    this.#state = taken === remaining ? START : { at: 'body', remaining: remaining - taken };
    return at + taken;
  }

  #chunkSize(chunk: Buffer, at: number, state: State & { readonly at: 'chunk-size' }): number {
    const { chunks, bytes } = state;
    const { text, next, held } = take(chunk, at, state.held, LINE_END);
    if (next === undefined) {
      this.#state = text.length > CHUNK_LINE_BYTES_MAX ? MALFORMED : { at: 'chunk-size', held, chunks, bytes };
      return chunk.length;
    }
    const [, digits] = /^0{0,4}([0-9a-fA-F]{1,12})(?:[ \t]*;[^\r\n]*)?\r\n$/.exec(text.toString('latin1')) ?? [];
    const size = digits === undefined ? Number.NaN : Number.parseInt(digits, 16);
    if (Number.isNaN(size) || chunks > CHUNKS_MAX + bytes / BYTES_PER_CHUNK) this.#state = MALFORMED;
    else if (size === 0) this.#state = { at: 'trailers', held: NOTHING, bytes: 0 };
    else {
      const remaining = size + LINE_END.length;
      this.#state = { at: 'chunk-data', remaining, chunks: chunks + 1, bytes: bytes + size };
    }
    return next;
  }

  #chunkData(chunk: Buffer, at: number, state: State & { readonly at: 'chunk-data' }): number {
    const taken = Math.min(state.remaining, chunk.length - at);
    if (taken < state.remaining) this.#state = { ...state, remaining: state.remaining - taken };
    else this.#state = { at: 'chunk-size', held: NOTHING, chunks: state.chunks, bytes: state.bytes };
    return at + taken;
  }

  #trailers(chunk: Buffer, at: number, state: State & { readonly at: 'trailers' }): number {
    const { bytes } = state;
    const { text, next, held } = take(chunk, at, state.held, LINE_END);
    this.#fieldBytes += text.length - state.held.length;
    if (bytes + text.length > HEAD_BYTES_MAX) this.#state = HEAD_TOO_LARGE;
    else if (next === undefined) this.#state = { at: 'trailers', held, bytes };
    else if (text.length === LINE_END.length) this.#state = START;
    else this.#state = { at: 'trailers', held: NOTHING, bytes: bytes + text.length };
    return next ?? chunk.length;
  }
}

/**
 * The bytes up to and with `end`, behind those that were held; `next` is where the chunk goes on, undefined if not
 * found: then `held` is all of them.
 */
function take(
  chunk: Buffer,
  at: number,
  before: Held,
  end: Buffer,
): { readonly text: Buffer; readonly next: number | undefined; readonly held: Held } {
  const first = before.length === 0 ? chunk.indexOf(end, at) : -1;
  if (first !== -1) return { text: chunk.subarray(at, first + end.length), next: first + end.length, held: NOTHING };
  const held = joined(before, chunk.subarray(at));
  const text = held.room.subarray(0, held.length);
  const found = text.indexOf(end, Math.max(0, before.length - end.length));
  if (found === -1) return { text, next: undefined, held };
  const length = found + end.length;
  return { text: text.subarray(0, length), next: at + length - before.length, held: NOTHING };
}

function joined({ room, length }: Held, more: Buffer): Held {
  const needed = length + more.length;
  const roomy = needed <= room.length ? room : Buffer.allocUnsafe(2 * needed);
  if (roomy !== room) room.copy(roomy, 0, 0, length);
  more.copy(roomy, length);
  return { room: roomy, length: needed };
}

/**
 * From a place on, without spaces and tabs at the ends. By hand: a regular expression takes quadratic time for many.
 */
function withoutBlanks(line: string, from: number): string {
  const isBlank = (at: number): boolean => line.charCodeAt(at) === 0x20 || line.charCodeAt(at) === 0x09;
  let [start, end] = [from, line.length];
  while (start < end && isBlank(start)) start++;
  while (end > start && isBlank(end - 1)) end--;
  return line.slice(start, end);
}

/** What follows a head: a body of one plain length, one in chunks, or none. */
function bodyOf(head: string): State {
  // Beside them the request line, and two empty ones at the end.
  const lines = head.split('\r\n', HEADERS_MAX + 4);
  if (lines.length > HEADERS_MAX + 3) return HEAD_TOO_LARGE;
  let length: number | undefined;
  let chunked = false;
  for (const line of lines.slice(1)) {
    if (line.startsWith(' ') || line.startsWith('\t') || line.includes('\n') || line.includes('\r')) return MALFORMED;
    const colon = line.indexOf(':');
    // Only these names matter, and they are this long.
    if (colon !== 14 && colon !== 17) continue;
    const name = line.slice(0, colon).toLowerCase();
    const value = withoutBlanks(line, colon + 1);
    if (name === 'content-length') {
      if (length !== undefined || !/^\d{1,15}$/.test(value)) return MALFORMED;
      length = Number(value);
    } else if (name === 'transfer-encoding') {
      if (chunked || value.toLowerCase() !== 'chunked') return MALFORMED;
      chunked = true;
    }
  }
  if (chunked) return length === undefined ? FIRST_CHUNK : MALFORMED;
  return length === undefined || length === 0 ? START : { at: 'body', remaining: length };
}
