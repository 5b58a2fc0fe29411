import { recordHello } from '@coffer/testing';
import { HELLO_BYTES_MAX, readHello, serverNameIn } from './client-hello.ts';

/** The same message in so many records, all but the last of one byte. */
function cutUp(hello: Buffer, records: number): Buffer {
  const message = hello.subarray(5);
  const pieces = Array.from({ length: records }, (_, at) =>
    message.subarray(at, at === records - 1 ? undefined : at + 1),
  );
  return Buffer.concat(
    pieces.flatMap((piece) => [Buffer.from([22, 3, 1, piece.length >> 8, piece.length & 0xff]), piece]),
  );
}

describe('a client hello', () => {
  it('is whole with its last byte, in one record or in many', async () => {
    const hello = await recordHello();
    for (const bytes of [hello, cutUp(hello, 16)]) {
      for (let length = 0; length < bytes.length; length++)
        expect(readHello(bytes.subarray(0, length))).toBe('incomplete');
      expect(readHello(bytes)).toBe('whole');
    }
  });

  it('has nothing before it, and is no longer than it need be', async () => {
    const hello = await recordHello();
    const alert = Buffer.from([21, 3, 3, 0, 2, 1, 0]);
    const empty = Buffer.from([22, 3, 1, 0, 0]);
    const finished = Buffer.from([22, 3, 3, 0, 4, 20, 0, 0, 0]);
    for (const before of [alert, empty, finished, Buffer.from('GET / HTTP/1.1')])
      expect(readHello(Buffer.concat([before, hello]))).toBe('malformed');
    expect(readHello(Buffer.alloc(HELLO_BYTES_MAX + 1, 22))).toBe('malformed');
    expect(readHello(cutUp(hello, 17))).toBe('malformed');
  });

  it('tells the name that it asks for, in one record or in many', async () => {
    const hello = await recordHello('node-1.example');
    for (const bytes of [hello, cutUp(hello, 16)]) expect(serverNameIn(bytes)).toBe('node-1.example');
    expect(serverNameIn(hello.subarray(0, 60))).toBeUndefined();
    const garbled = Buffer.from(hello);
    for (let at = 9; at < garbled.length; at++) {
      garbled[at] = 0xff;
      expect(() => serverNameIn(garbled)).not.toThrow();
    }
  });
});
