import type { Client } from '@coffer/core-api';
import { FairRoom, nextPiece } from '@coffer/kernel';
import type { Place } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';

/** Two archives with as much as one request takes (see `SnapshotReader`), or many with less. */
const ALL_BYTES_MAX = 128 << 20;
/** What unpacking and parsing hold, however little is wanted of an archive. */
const READING_BYTES = 4 << 20;

/** An archive that comes in. */
export interface IncomingArchive {
  readonly pieces: AsyncIterable<Uint8Array>;
  /** Counts what is kept of it, in bytes. */
  readonly keep: (bytes: number) => void;
}

/**
 * Memory for what is read out of archives. They come in as slowly as their clients send: nobody waits for that. Where
 * there is too little room, the client that holds the most of it gives way.
 */
export class ArchiveRoom {
  readonly #room: FairRoom;

  constructor(bytesMax = ALL_BYTES_MAX) {
    this.#room = new FairRoom(bytesMax);
  }

  /** @throws what `work` throws; reading `pieces` throws RequestError 503 where this one gives way */
  async hold<T>(
    { connection }: Client,
    archive: AsyncIterable<Uint8Array>,
    work: (incoming: IncomingArchive) => Promise<T>,
  ): Promise<T> {
    const end = new AbortController();
    const place = this.#room.enter(connection.remoteAddress, () =>
      end.abort(
        new RequestError('overloaded', 'too many snapshot recoveries are in progress; try again', {
          retryAfterSeconds: 1,
        }),
      ),
    );
    try {
      place.take(READING_BYTES);
      return await work({ pieces: until(end.signal, archive, place), keep: (bytes) => place.take(bytes) });
    } finally {
      place.leave();
    }
  }
}

async function* until(
  signal: AbortSignal,
  archive: AsyncIterable<Uint8Array>,
  place: Place,
): AsyncGenerator<Uint8Array> {
  const pieces = archive[Symbol.asyncIterator]();
  try {
    for (let next = await nextPiece(pieces, signal); !next.done; next = await nextPiece(pieces, signal))
      yield next.value;
  } finally {
    // It would wait for the piece that the client does not send.
    if (!signal.aborted) await pieces.return?.();
  }
  // All of it is there: what is left to do takes no longer than the node does.
  place.work();
}
