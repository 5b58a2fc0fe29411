import { ArchiveRoom } from './archive-room.ts';
import type { IncomingArchive } from './archive-room.ts';

const MIB = 1 << 20;
const clientAt = (remoteAddress: string) =>
  ({ connection: { remoteAddress }, signal: new AbortController().signal }) as Parameters<ArchiveRoom['hold']>[0];

/** The first byte, and then nothing. */
async function* stalled(): AsyncGenerator<Uint8Array> {
  yield new Uint8Array(1);
  await new Promise(() => undefined);
}

async function* whole(): AsyncGenerator<Uint8Array> {
  yield new Uint8Array(2);
  await Promise.resolve();
  yield new Uint8Array(3);
}

/** Keeps so much of each byte that comes in. */
const keeping =
  (bytes: number, sizes: number[] = []) =>
  async ({ pieces, keep }: IncomingArchive): Promise<readonly number[]> => {
    for await (const piece of pieces) {
      keep(piece.length * bytes);
      sizes.push(piece.length);
    }
    return sizes;
  };

it('archives that come in slowly keep nobody from reading theirs, and give way where they hold too much', async () => {
  const room = new ArchiveRoom(20 * MIB);
  const read: number[] = [];
  const slow = room.hold(clientAt('10.0.0.1'), stalled(), keeping(8 * MIB, read));
  const refused = expect(slow).rejects.toMatchObject({ code: 'overloaded', retryAfterSeconds: 1 });
  while (read.length === 0) await new Promise(setImmediate);
  expect(await room.hold(clientAt('10.0.0.2'), whole(), keeping(1))).toEqual([2, 3]);
  expect(await room.hold(clientAt('10.0.0.2'), whole(), keeping(MIB))).toEqual([2, 3]);
  await refused;
});

it('what has come in whole gives way to nobody', async () => {
  const room = new ArchiveRoom(20 * MIB);
  const { promise: written, resolve: write } = Promise.withResolvers<void>();
  let isRead = false;
  const first = room.hold(clientAt('10.0.0.1'), whole(), async (archive) => {
    await keeping(3 * MIB)(archive);
    isRead = true;
    await written;
    return 'written';
  });
  while (!isRead) await new Promise(setImmediate);
  await expect(room.hold(clientAt('10.0.0.2'), whole(), keeping(MIB))).rejects.toMatchObject({ code: 'overloaded' });
  write();
  expect(await first).toBe('written');
  expect(await room.hold(clientAt('10.0.0.2'), whole(), keeping(MIB))).toEqual([2, 3]);
});
